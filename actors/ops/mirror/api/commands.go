package api

import (
	"slices"
	"strings"
)

// CommandStart begins each command that an error offers. A backquote ends it.
const CommandStart = "`chronik-server mirror "

// Command returns the command for an action on the topics of a change, for the text of an error.
func (c *Change) Command(action Action, flags ...string) string {
	return CommandStart + ShellWords(slices.Concat([]string{string(action), c.Name}, c.Topics, flags)) + "`"
}

// ShellWords joins words so that a POSIX shell splits them again.
func ShellWords(words []string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:,=@%+-"
	quoted := slices.Clone(words)
	for i, word := range words {
		if word == "" || strings.Trim(word, plain) != "" {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
