package manual

import (
	"strings"
	"testing"
)

// The commands run in one shell, because they start and kill the node as a job of that shell.
func TestTheFirstTenMinutes(t *testing.T) {
	t.Parallel()
	const separator = "-- next command --\n"
	s, address := newShell(t), freeAddress(t)
	s.env = append(s.env, "CHRONIK_BIND="+address, "CHRONIK_BIND_METRICS="+freeAddress(t))
	page := readRecipe(t, "first-ten-minutes.md", "",
		strings.NewReplacer("--wait 60s", "--wait "+deadline.String()))
	script := "set -e; exec 2>&1\n"
	for _, c := range page.commands {
		script += c.line + "\nprintf %s '" + separator + "'\n"
	}
	outputs := strings.Split(s.run(script), separator)
	for i, c := range page.commands {
		s.expect(c, outputs[i])
	}
}
