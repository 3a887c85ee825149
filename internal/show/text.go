package show

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// Text returns text on one line that is safe to print to a terminal: control characters, marks that change
// the direction of writing, and bytes that are no UTF-8 are written as in Go. A backslash stays as it is,
// since this is for reading; use JSON to get exactly what is stored.
func Text(text string) string { return escape(text, "") }

// Lines is like Text, but line breaks and tabs stay.
func Lines(text string) string { return escape(text, "\n\t") }

func escape(text, allowed string) string {
	if isPrintable(text, allowed) {
		return text
	}
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case isControl(r) && !strings.ContainsRune(allowed, r):
			quoted := fmt.Sprintf("%+q", r)
			b.WriteString(quoted[1 : len(quoted)-1])
		default:
			b.WriteString(text[:size])
		}
		text = text[size:]
	}
	return b.String()
}

func isPrintable(text, allowed string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool {
		return r == utf8.RuneError || isControl(r) && !strings.ContainsRune(allowed, r)
	})
}

// isControl reports whether a terminal interprets r instead of drawing it. Joiners and variation selectors do
// not count, because emoji and several scripts need them.
func isControl(r rune) bool {
	const joiner, nonJoiner = '\u200d', '\u200c'
	return unicode.IsControl(r) || unicode.Is(unicode.Zl, r) || unicode.Is(unicode.Zp, r) ||
		unicode.Is(unicode.Cf, r) && r != joiner && r != nonJoiner
}

// Width returns how many columns of a terminal the text takes.
func Width(text string) int { return uniseg.StringWidth(text) }

// Cut truncates text to the given display width. A truncated text ends with an ellipsis.
func Cut(text string, columns int) string {
	if columns < 1 {
		return ""
	}
	if Width(text) <= columns {
		return text
	}
	used, end, state := 0, 0, -1
	for rest := text; len(rest) > 0; {
		var cluster string
		var width int
		cluster, rest, width, state = uniseg.FirstGraphemeClusterInString(rest, state)
		if used+width > columns-1 {
			break
		}
		used, end = used+width, end+len(cluster)
	}
	return text[:end] + "…"
}

// Digest returns a short text that differs whenever the values do. They must hold no pointers.
func Digest(values ...any) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendf(nil, "%#v", values)))
}
