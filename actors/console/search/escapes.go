package search

import (
	"bytes"
	"encoding/json"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/chronik-go/chronik/internal/textfile"
)

// orUnescaped returns a matcher that also accepts JSON which matches without its optional escapes. Python
// writes Zoë as Zo\u00eb, Go writes & as \u0026, and PHP writes / as \/.
func (m matcher) orUnescaped() matcher {
	return func(data []byte) bool {
		if m(data) {
			return true
		}
		hasEscapes := bytes.Contains(data, []byte(`\u`)) || bytes.Contains(data, []byte(`\/`))
		return hasEscapes && m(unescape(data)) && json.Valid(textfile.TrimMark(data))
	}
}

// unescape returns JSON without the escapes that it does not need. Quotes, backslashes and control characters
// stay escaped, so that the text of a string is not taken for the structure around it.
func unescape(data []byte) []byte {
	plain := make([]byte, 0, len(data))
	for {
		at := bytes.IndexByte(data, '\\')
		if at < 0 || at == len(data)-1 {
			return append(plain, data...)
		}
		character, length := decodeEscape(data[at:])
		switch plain = append(plain, data[:at]...); {
		case character < ' ':
			plain = append(plain, data[at:at+length]...)
		case character == '"' || character == '\\':
			plain = append(plain, '\\', byte(character))
		default:
			plain = utf8.AppendRune(plain, character)
		}
		data = data[at+length:]
	}
}

// unitBytes is the length of an escape such as \u00eb.
const unitBytes = 6

// decodeEscape returns the character and the length of the escape at the start of data, which has at least
// two bytes. The character is 0 unless the escape is \/, \uXXXX or a surrogate pair.
func decodeEscape(data []byte) (character rune, length int) {
	first := decodeUnit(data)
	switch {
	case data[1] == '/':
		return '/', 2
	case first == 0:
		return 0, 2
	case !utf16.IsSurrogate(first):
		return first, unitBytes
	}
	if pair := utf16.DecodeRune(first, decodeUnit(data[unitBytes:])); pair != utf8.RuneError {
		return pair, 2 * unitBytes
	}
	return 0, unitBytes
}

// decodeUnit returns the number of the \uXXXX at the start of data, or 0 if there is none.
func decodeUnit(data []byte) rune {
	if len(data) < unitBytes || data[0] != '\\' || data[1] != 'u' {
		return 0
	}
	unit, _ := strconv.ParseUint(string(data[2:unitBytes]), 16, 16) // It is 0 for other characters.
	return rune(unit)
}
