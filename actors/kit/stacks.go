package kit

import (
	"cmp"
	"runtime/pprof"
	"strconv"
	"strings"
)

// stacks has the stacks of all goroutines. One check of the watchdog takes them at most once.
type stacks struct{ profile string }

// maxLoggedStacks bounds the different stacks in the log line of a hang.
const maxLoggedStacks = 4

// ofKind returns the stacks of the running turns of one kind of actor. The goroutine profile does not tell
// goroutines apart, but unlike runtime.Stack it lets the process run while it is taken.
func (s *stacks) ofKind(kind string) string {
	if s.profile == "" {
		var text strings.Builder
		_ = pprof.Lookup("goroutine").WriteTo(&text, 1) // A Builder never fails.
		s.profile = text.String()
	}
	var found []string
	for record := range strings.SplitSeq(s.profile, "\n\n") {
		_, stack, labelled := strings.Cut(record, `# labels: {"actor":`+strconv.Quote(kind)+"}\n")
		if labelled && strings.Contains(stack, "kit.(*mailbox).run") && len(found) < maxLoggedStacks {
			found = append(found, stack)
		}
	}
	return cmp.Or(strings.Join(found, "\n\n"), "unknown")
}
