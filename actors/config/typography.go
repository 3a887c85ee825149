package config

import (
	"fmt"
	"strings"
)

// describeTypographic describes the first typographic quote or special space in line, as word processors and
// web pages insert them. It returns "" if there is none.
func describeTypographic(line string) string {
	for _, r := range line {
		switch {
		case strings.ContainsRune("“”„«»‘’‚", r):
			return fmt.Sprintf("has the typographic quote %c; use \" instead", r)
		case r == '\u00a0', r == '\u202f', r == '\u200b', r == '\u2003':
			return fmt.Sprintf("has a special space, %U; use an ordinary one instead", r)
		}
	}
	return ""
}
