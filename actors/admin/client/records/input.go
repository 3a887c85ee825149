package records

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/text/encoding/unicode"

	"github.com/chronik-go/chronik/actors/admin/client/show"
)

// input cuts what is read into records.
type input struct {
	in     *bufio.Reader
	most   int // bytes that a line may have
	number int // of the last line
	parse  func(line []byte) (*kgo.Record, error)
}

const buffered = 256 << 10

// byteOrderMark is written by some editors at the start of a file. It is not part of the text.
var byteOrderMark = []byte("\ufeff")

func newInput(in io.Reader, most int, parse func([]byte) (*kgo.Record, error)) *input {
	return &input{in: bufio.NewReaderSize(in, buffered), most: most, parse: parse}
}

// next returns the next record, io.EOF after the last.
func (i *input) next() (*kgo.Record, error) {
	for {
		line, err := i.line()
		if err != nil {
			return nil, err
		}
		record, err := i.parse(line)
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", i.number, err)
		}
		if record != nil { // a line may have none
			return record, nil
		}
	}
}

// inUTF8 reads a file in UTF-16, which PowerShell writes and marks as such, as the text that it means. All
// else stays as it is: lines may have any bytes.
func inUTF8(in *bufio.Reader) *bufio.Reader {
	first, _ := in.Peek(1) // for a second one a person might have to type more
	if len(first) == 0 || first[0] < 0xfe {
		return in
	}
	if start, _ := in.Peek(2); string(start) != "\xff\xfe" && string(start) != "\xfe\xff" {
		return in
	}
	decoder := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
	return bufio.NewReaderSize(decoder.Reader(in), buffered)
}

// line returns the next line without its end. It belongs to the caller.
func (i *input) line() ([]byte, error) {
	if i.number == 0 {
		i.in = inUTF8(i.in)
	}
	i.number++
	var line []byte
	for {
		chunk, err := i.in.ReadSlice('\n')
		if i.number == 1 && line == nil {
			chunk = bytes.TrimPrefix(chunk, byteOrderMark)
		}
		line = append(line, chunk...)
		switch {
		case len(line) > i.most+len("\r\n"):
			return nil, fmt.Errorf("line %d: it has more than the %s that the topic takes (max.message.bytes)",
				i.number, show.Bytes(int64(i.most)))
		case err == nil:
			line = line[:len(line)-1]
			return bytes.TrimSuffix(line, []byte("\r")), nil
		case errors.Is(err, io.EOF) && len(line) > 0:
			return line, nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}
