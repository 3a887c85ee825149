package records

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/chronik-go/chronik/internal/textfile"
)

const buffered = 256 << 10

var errTooLong = errors.New("it is larger than the topic allows (max.message.bytes)")

// input splits text into lines. A line ends with LF or CRLF. A lone CR is data, unless splitCR is set or the
// first buffer of the input has a CR and no LF.
type input struct {
	in       *bufio.Reader
	maxBytes int  // The limit for a line, and for a record of several lines.
	number   int  // The number of the last line, from 1.
	splitCR  bool // A lone CR ends a line too.
	textOnly bool // The format has no zero bytes, so the input must not begin with one.

	hasDecoded bool   // maxBytes includes maxDecodedBytes.
	buffer     []byte // It is reused for the lines that have to be copied.
}

func newInput(in io.Reader, maxBytes int) *input {
	return &input{in: bufio.NewReaderSize(&stickyReader{in: in}, buffered), maxBytes: maxBytes}
}

// stickyReader repeats the first error of a reader. A terminal reports Ctrl-D only once, and Peek drops it.
type stickyReader struct {
	in  io.Reader
	err error
}

func (r *stickyReader) Read(into []byte) (n int, err error) {
	if r.err == nil {
		n, r.err = r.in.Read(into)
	}
	return n, r.err
}

// atLine adds a line number to an error, unless it is 0. It returns nil and io.EOF unchanged.
func atLine(number int, err error) error {
	if err == nil || number == 0 || errors.Is(err, io.EOF) {
		return err
	}
	return fmt.Errorf("line %d: %w", number, err)
}

// line returns the next line without its end, or io.EOF. It is valid until the next call.
func (i *input) line() ([]byte, error) {
	if i.number++; i.number == 1 {
		if err := i.decode(); err != nil {
			return nil, err
		}
		i.detectLineEnds()
	}
	for line := i.buffer[:0]; ; {
		chunk, err := i.chunk()
		if err == nil && len(line) == 0 && !i.splitCR {
			line = chunk
		} else {
			line = append(line, chunk...)
			i.buffer = line
		}
		switch {
		case i.isTooLong(line, len("\r\n")):
			return nil, errTooLong
		case err == nil:
			if line[len(line)-1] == '\r' && string(i.peek(1)) == "\n" {
				_, _ = i.in.Discard(1) // The byte is buffered.
			}
			return bytes.TrimSuffix(line[:len(line)-1], []byte("\r")), nil
		case errors.Is(err, io.EOF) && len(line) > 0:
			return line, nil
		case !errors.Is(err, bufio.ErrBufferFull):
			return nil, err
		}
	}
}

// isTooLong reports whether text exceeds the limit by more than slack bytes. Decoded fields raise the limit.
func (i *input) isTooLong(text []byte, slack int) bool {
	if len(text) > i.maxBytes+slack && i.textOnly && bytes.Contains(text, []byte(`_decoded":`)) {
		i.allowDecoded()
	}
	return len(text) > i.maxBytes+slack
}

func (i *input) allowDecoded() {
	if !i.hasDecoded {
		i.hasDecoded, i.maxBytes = true, i.maxBytes+maxDecodedBytes
	}
}

// chunk is ReadSlice for the characters that end a line.
func (i *input) chunk() ([]byte, error) {
	if !i.splitCR {
		return i.in.ReadSlice('\n')
	}
	if _, err := i.in.Peek(1); err != nil {
		return nil, err
	}
	ahead := i.peek(i.in.Buffered())
	if at := bytes.IndexAny(ahead, "\r\n"); at >= 0 {
		return i.in.ReadSlice(ahead[at])
	}
	_, _ = i.in.Discard(len(ahead)) // The bytes are buffered.
	return ahead, bufio.ErrBufferFull
}

// decode must precede the first read. After an empty line it does not wait for a user to type another.
func (i *input) decode() error {
	i.in = bufio.NewReaderSize(textfile.NewReader(i.in), buffered)
	if i.textOnly && string(i.peek(1)) != "\n" && bytes.IndexByte(i.peek(max(2, i.in.Buffered())), 0) >= 0 {
		return textfile.ErrZeroByte
	}
	return nil
}

// detectLineEnds sets splitCR if the input has only CR as line end. It waits for no more than the first LF.
func (i *input) detectLineEnds() {
	for seen := 0; !i.splitCR; {
		ahead := i.peek(max(seen+1, i.in.Buffered()))
		if bytes.IndexByte(ahead[seen:], '\n') >= 0 {
			return
		}
		if len(ahead) == seen {
			i.splitCR = bytes.IndexByte(ahead, '\r') >= 0
			return
		}
		seen = len(ahead)
	}
}

func (i *input) peek(n int) []byte {
	ahead, _ := i.in.Peek(n) // The next read returns the same error.
	return ahead
}
