package spelling

import (
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w./:,=@%+-]+$`)

// ShellWord makes a text one word of a POSIX shell.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
