package records

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/textfile"
)

var (
	errUnclosed = errors.New("the JSON ends too early: a closing quote or bracket is missing")
	errTrailing = errors.New("there is more behind the record: each needs a line of its own")
)

// jsonInput finds the JSON objects of an input: one on each line, indented over several lines as rpk and jq
// print them, or in an array. A decoder on the whole input would know no line numbers and no size limit.
type jsonInput struct {
	in      *input
	decoded decodedFields
	decoder decoder
	rest    []byte // The unread part of the current line.
	inArray bool
}

// next returns the next record and the number of its first line.
func (j *jsonInput) next() (*kgo.Record, int, error) {
	for {
		if j.rest = bytes.TrimSpace(j.rest); len(j.rest) == 0 {
			source, err := j.in.line()
			if errors.Is(err, io.EOF) && j.inArray {
				return nil, j.in.number - 1, errUnclosed
			}
			if errors.Is(err, errTooLong) {
				err = fmt.Errorf("%w; if it is an array of records, jq -c '.[]' gives each a line", err)
			}
			if err != nil {
				return nil, j.in.number, err
			}
			j.rest = textfile.TrimMark(source) // Concatenated files have several.
			continue
		}
		switch first, number := j.rest[0], j.in.number; {
		case first == '{':
			record, err := j.record()
			return record, number, err
		case first == '[' && !j.inArray, first == ']' && j.inArray:
			j.inArray = !j.inArray
		case first != ',' || !j.inArray:
			return nil, number, fmt.Errorf(`%.20q is not a JSON object such as {"value":"text"}`, j.rest)
		}
		j.rest = j.rest[1:]
	}
}

// record parses the object with which j.rest begins, and reads further lines until it is closed.
func (j *jsonInput) record() (*kgo.Record, error) {
	if !j.inArray { // Most objects have a line of their own, and need no search for their end.
		if record, err := j.parse(j.rest); !errors.Is(err, errUnclosed) {
			j.rest = nil
			return record, err
		}
	}
	var object []byte
	for depth := 0; ; {
		end, err := scanBraces(j.rest, &depth)
		if err != nil {
			return nil, err
		}
		if object, j.rest = append(object, j.rest[:end]...), j.rest[end:]; j.in.isTooLong(object, 0) {
			return nil, errTooLong
		}
		if depth == 0 {
			break
		}
		for len(j.rest) == 0 && err == nil {
			j.rest, err = j.in.line()
			j.rest = bytes.TrimSpace(j.rest)
		}
		switch {
		case errors.Is(err, io.EOF):
			return nil, errUnclosed
		case err != nil:
			return nil, err
		case j.rest[0] == '{' && strings.IndexByte(":,[", object[len(object)-1]) < 0: // The next record begins.
			return nil, errUnclosed
		}
		object = append(object, ' ')
	}
	if len(j.rest) > 0 && !j.inArray {
		return nil, errTrailing
	}
	return j.parse(object)
}

func (j *jsonInput) parse(object []byte) (*kgo.Record, error) {
	var one toolLine
	j.decoder.blocks.begin(len(object))
	if err := j.decoder.decode(object, func() { j.decoder.line(&one) }); err != nil {
		return nil, err
	}
	if err := j.decoded.prefer(&one.line, one.Decoded); err != nil {
		return nil, err
	}
	record, err := one.record(j.decoder.blocks)
	if err != nil {
		return nil, err
	}
	return record, j.decoded.correct(record, one.Decoded)
}

// scanBraces adds the braces of a line to depth. It returns the index after the brace that brings depth to
// zero, or the length of the line.
func scanBraces(line []byte, depth *int) (int, error) {
	inString := false
	for i := 0; i < len(line); i++ {
		switch b := line[i]; {
		case b == '"':
			inString = !inString
		case inString && b == '\\':
			i++
		case inString:
		case b == '{':
			*depth++
		case b == '}':
			if *depth--; *depth == 0 {
				return i + 1, nil
			}
		}
	}
	if inString {
		return 0, errUnclosed
	}
	return len(line), nil
}
