package show

import (
	"bytes"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// AppendJSON appends text as a JSON string. It escapes the characters that a terminal would interpret, so the
// output is safe to display and still decodes to text. Invalid UTF-8 becomes U+FFFD; a caller that needs such
// bytes must encode them first.
func AppendJSON(b []byte, text string) []byte {
	b = append(b, '"')
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case isPlain(text[0]):
			for size < len(text) && isPlain(text[size]) {
				size++
			}
			b = append(b, text[:size]...)
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\t':
			b = append(b, `\t`...)
		case r == '\r':
			b = append(b, `\r`...)
		case isControl(r):
			b = appendUnits(b, r)
		default:
			b = utf8.AppendRune(b, r)
		}
		text = text[size:]
	}
	return append(b, '"')
}

// isPlain reports whether a byte is a character that stands for itself in a JSON string.
func isPlain(c byte) bool { return c >= ' ' && c <= '~' && c != '"' && c != '\\' }

// EscapeJSON escapes the characters that encoding/json leaves alone but a terminal interprets: DEL, the
// C1 controls and bidirectional formatting marks. In a JSON document they occur only inside strings.
func EscapeJSON(document []byte) []byte {
	drives := func(r rune) bool { return r > '~' && isControl(r) }
	if !bytes.ContainsFunc(document, drives) {
		return document
	}
	safe := make([]byte, 0, len(document)+len(document)/8)
	for _, r := range string(document) {
		if drives(r) {
			safe = appendUnits(safe, r)
		} else {
			safe = utf8.AppendRune(safe, r)
		}
	}
	return safe
}

// appendUnits appends r as a JSON escape, or as a surrogate pair if r is above U+FFFF.
func appendUnits(b []byte, r rune) []byte {
	if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
		return fmt.Appendf(b, `\u%04x\u%04x`, high, low)
	}
	return fmt.Appendf(b, `\u%04x`, r)
}
