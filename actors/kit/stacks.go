package kit

import (
	"cmp"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
)

// stacks has the stacks of all goroutines. One check of the watchdog takes them at most once.
type stacks struct{ profile, dump string }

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

// The rest of this file serves the systems of programs that do not set SystemConfig.CountsProgress.

const (
	// workFactor and syscallFactor extend the limit of a turn; see HangPolicy.
	workFactor, syscallFactor = 15, 2
	maxStackDump              = 256 << 20
)

// examineStack is watchdog.examine by the state of the turn's goroutine, each time that the limit has passed.
func (t runningTurn) examineStack(stacks *stacks) (log func()) {
	limits := int(t.held / t.cell.hangLimit())
	if t.hung || limits == t.examined {
		return nil
	}
	t.examined = limits
	stack := stacks.of(t.goroutine)
	is := func(state string) bool { return strings.HasPrefix(stack, "["+state) }
	opensFiles := t.cell.hang.Disk && t.message == "kit.Started" && (is("syscall") || is("sync."))
	works := opensFiles || stack == "" || is("running") || is("runnable") || is("preempted") || is("GC ")
	if works && limits < workFactor || is("syscall") && limits < syscallFactor || t.hasEnded() {
		return nil
	}
	t.hung = true
	t.cell.kind.hangs.Inc()
	return func() { t.logHang(cmp.Or(stack, "unknown")) }
}

// of returns the state of a goroutine in brackets and its stack, or "" if the dump lacks it. Taking the dump
// stops the world.
func (s *stacks) of(goroutine int64) string {
	for size := min(runtime.NumGoroutine()<<11, maxStackDump); s.dump == ""; size *= 2 {
		buffer := make([]byte, size)
		if n := runtime.Stack(buffer, true); n < size || size >= maxStackDump {
			s.dump = string(buffer[:n])
		}
	}
	_, stack, _ := strings.Cut(s.dump, "\ngoroutine "+strconv.FormatInt(goroutine, 10)+" ")
	stack, _, _ = strings.Cut(stack, "\n\n")
	return stack[max(strings.IndexByte(stack, '['), 0):]
}
