package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Mark is the byte order mark in UTF-8.
const Mark = "\ufeff"

// ErrZeroByte is the cause for refusing a text with a zero byte.
var ErrZeroByte = errors.New("it has zero bytes, like UTF-16 without a byte order mark; save it as UTF-8")

var errDamaged = errors.New("it begins like UTF-16, but is cut off or damaged; save it as UTF-8")

// NewReader returns the input without its byte order mark, and in UTF-8 if the mark is that of UTF-16. All
// other input passes byte for byte, even if it is binary. NewReader waits for the first byte.
func NewReader(from io.Reader) io.Reader {
	in := bufio.NewReader(from)
	// No mark begins with a lower byte. BOMOverride would hold back a short line that a person has typed.
	if first, err := in.Peek(1); err == nil && first[0] < Mark[0] {
		return in
	}
	start, _ := in.Peek(2) // The next read fails again.
	return transform.NewReader(in, lossless{unicode.BOMOverride(transform.Nop), replacements[string(start)]})
}

// replacements has U+FFFD in the byte order of each mark of UTF-16.
var replacements = map[string]string{"\xff\xfe": "\xfd\xff", "\xfe\xff": "\xff\xfd"}

// lossless fails where the decoder of UTF-16 puts U+FFFD for half a character, which it does not report.
type lossless struct {
	transform.Transformer
	replacement string // U+FFFD as the input would have it, or "" if the input is not UTF-16
}

// Transform implements transform.Transformer.
func (l lossless) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	written, read, err = l.Transformer.Transform(dst, src, atEOF)
	if l.replacement == "" {
		return written, read, err
	}
	added := bytes.Count(dst[:written], []byte("\ufffd"))
	for unit := range slices.Chunk(src[:read], 2) {
		if string(unit) == l.replacement {
			added--
		}
	}
	if added > 0 {
		return bytes.Index(dst, []byte("\ufffd")), read, errDamaged
	}
	return written, read, err
}

// Decode is NewReader for a whole file, and refuses zero bytes. The result need not be UTF-8, so it suits
// secrets, which are compared as bytes, and formats that allow other encodings.
func Decode(data []byte) ([]byte, error) {
	text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(text, 0) >= 0 {
		return nil, ErrZeroByte
	}
	return TrimMark(text), nil // A converted file may have a second mark.
}

// DecodeUTF8 is Decode for formats that require Unicode. Its error names the first line that is not UTF-8.
func DecodeUTF8(data []byte) ([]byte, error) {
	text, err := Decode(data)
	number := 0
	for line := range bytes.Lines(text) {
		if number++; !utf8.Valid(line) {
			return nil, fmt.Errorf("line %d is not UTF-8; save the file in that encoding", number)
		}
	}
	return text, err
}

// TrimMark drops the marks at the start of a text that another program has taken from a file, such as the
// value of a record, a registered schema or an environment variable.
func TrimMark[T string | []byte](text T) T {
	for len(text) >= len(Mark) && string(text[:len(Mark)]) == Mark {
		text = text[len(Mark):]
	}
	return text
}
