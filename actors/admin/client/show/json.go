package show

import (
	"bytes"
	"fmt"
	"unicode/utf16"
	"unicode/utf8"
)

// AppendJSON appends text as a JSON string. What could drive a terminal is escaped, so that the document is
// safe to look at and still means exactly the text. Bytes that are no UTF-8 become U+FFFD, as JSON has no
// others: who needs them encodes them before.
func AppendJSON(b []byte, text string) []byte {
	b = append(b, '"')
	for len(text) > 0 {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\t':
			b = append(b, `\t`...)
		case r == '\r':
			b = append(b, `\r`...)
		case r >= ' ' && r < utf8.RuneSelf-1:
			b = append(b, byte(r))
		case acts(r):
			b = appendUnits(b, r)
		default:
			b = utf8.AppendRune(b, r)
		}
		text = text[size:]
	}
	return append(b, '"')
}

// inert escapes in a document what encoding/json leaves as it is although a terminal acts on it: DEL, the
// control characters above it, and marks that change the direction of writing. They stand only in texts.
func inert(document []byte) []byte {
	drives := func(r rune) bool { return r > '~' && acts(r) }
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

// appendUnits writes a character as JSON escapes, of which those beyond the first 65536 need two.
func appendUnits(b []byte, r rune) []byte {
	if high, low := utf16.EncodeRune(r); high != utf8.RuneError {
		return fmt.Appendf(b, `\u%04x\u%04x`, high, low)
	}
	return fmt.Appendf(b, `\u%04x`, r)
}
