package session

import (
	"bufio"
	"bytes"
	"io"

	"golang.org/x/text/encoding/unicode"
)

// InUTF8 decodes a text in UTF-16, which PowerShell writes, and passes on any other. It knows UTF-16 by the
// byte order mark, which it keeps, or by a zero in the first two bytes.
func InUTF8(text io.Reader) io.Reader {
	in := bufio.NewReader(text)
	first, err := in.Peek(1)
	if err == nil && first[0] != '\n' { // After an empty line, a person would have to type more.
		first, _ = in.Peek(2) // The next read fails again.
	}
	switch {
	case len(first) < 2:
	case string(first) == "\xff\xfe", first[0] != 0 && first[1] == 0:
		return unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewDecoder().Reader(in)
	case string(first) == "\xfe\xff", first[0] == 0 && first[1] != 0:
		return unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewDecoder().Reader(in)
	}
	return in
}

// readText is ReadSmall with the result in UTF-8.
func readText(path string) ([]byte, error) {
	text, err := ReadSmall(path)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(InUTF8(bytes.NewReader(text)))
}
