package spelling

import (
	"strings"

	"github.com/chronik-go/chronik/internal/lazy"
)

var plainWord = lazy.Regexp(`^[\w./:,=@%+-]+$`)

// ShellWord makes a text one word of a POSIX shell.
func ShellWord(text string) string {
	if plainWord().MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
