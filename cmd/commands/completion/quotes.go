package completion

import "strings"

// quote is how the last word of a line is quoted so far.
type quote byte

const (
	plain  quote = 0
	single quote = '\''
	double quote = '"'
)

// split divides a line into words as bash does, without expanding anything. The last one is where the cursor
// is; it is empty after a blank.
func split(line string) (words []string, open quote) {
	var word strings.Builder
	started := false
	escaped := false
	for _, r := range line {
		switch {
		case escaped:
			word.WriteRune(r)
			escaped = false
		case r == '\\' && open != single:
			escaped, started = true, true
		case open != plain && r == rune(open):
			open = plain
		case open == plain && (r == '\'' || r == '"'):
			open, started = quote(r), true
		case open == plain && (r == ' ' || r == '\t' || r == '\n'):
			if started {
				words = append(words, word.String())
				word.Reset()
				started = false
			}
		default:
			word.WriteRune(r)
			started = true
		}
	}
	return append(words, word.String()), open
}

// write quotes a word in the way that was begun, and reports whether that is possible.
func (q quote) write(word string) (string, bool) {
	switch q {
	case single:
		return word, !strings.Contains(word, "'")
	case double:
		return word, !strings.ContainsAny(word, "\"\\$`!")
	}
	var b strings.Builder
	for _, r := range word {
		if strings.ContainsRune(" \t\\'\"`$&|;<>()[]{}*?!#~^", r) {
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
	return b.String(), true
}
