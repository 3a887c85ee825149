package api

import (
	"slices"
	"strings"

	"github.com/chronik-go/chronik/internal/spelling"
)

// CommandStart begins each command that an error offers. A backquote ends it.
const CommandStart = "`chronik-server mirror "

// Command returns the command for an action on the topics of a change, for the text of an error.
func (c *Change) Command(action Action, flags ...string) string {
	return CommandStart + ShellWords(slices.Concat([]string{string(action), c.Name}, c.Topics, flags)) + "`"
}

// ShellWords joins words for a shell, and quotes those that need it.
func ShellWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = spelling.ShellWord(word)
	}
	return strings.Join(quoted, " ")
}
