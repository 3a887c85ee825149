package records

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/chronik-go/chronik/internal/lazy"
)

// separators are the characters that may separate the cells of CSV.
const separators = ",;\t|"

// ParseSeparator parses a CSV separator, given as the character or its name. An empty text gives 0.
func ParseSeparator(text string) (rune, error) {
	names := map[string]rune{"": 0, "comma": ',', "semicolon": ';', "tab": '\t', `\t`: '\t'}
	if separator, named := names[strings.ToLower(text)]; named {
		return separator, nil
	}
	if len(text) != 1 || !strings.Contains(separators, text) {
		return 0, fmt.Errorf("the separator %.20q is not comma, semicolon, tab or |", text)
	}
	return rune(text[0]), nil
}

// csvRows reads rows with encoding/csv. It feeds the parser line by line, to unify line ends and to bound
// the size of a row.
type csvRows struct {
	in        *input
	separator rune // It is 0 until it is detected, and stays 0 if the first row has none.
	parser    *csv.Reader
	pending   []byte // The part of the current line that the parser has not read.
	rowBytes  int
	rowLine   int // The first line of the current row.

	text        []byte // The lines that the parser has got for the current row.
	lineStarts  []int  // They index text.
	linesBefore int    // The number of lines that the parser has got for earlier rows.
}

var (
	separatorLine = lazy.Regexp(`^"?(?i:sep)=(.)"?[,;\t ]*$`)
	quotedCell    = lazy.Regexp(`"[^"]*("|$)`)
)

// next returns the next row that has any text, or io.EOF. The slice is valid until the next call.
func (r *csvRows) next() ([]string, error) {
	if r.parser == nil {
		if err := r.start(); err != nil {
			return nil, err
		}
	}
	for {
		r.linesBefore += len(r.lineStarts)
		r.text, r.lineStarts = r.text[:0], r.lineStarts[:0]
		row, err := r.parser.Read()
		r.rowBytes = 0
		switch {
		case errors.Is(err, csv.ErrBareQuote):
			return nil, errors.New(`a cell with a quote must be in quotes, with its own quotes doubled: "a ""b"""`)
		case errors.Is(err, csv.ErrQuote):
			return nil, errors.New("a quoted cell is not closed, or has a quote that is not doubled")
		case err != nil:
			return nil, err
		case slices.ContainsFunc(row, func(cell string) bool { return !utf8.ValidString(cell) }):
			return nil, errors.New(`it is not UTF-8; save the file as "CSV UTF-8"`)
		case slices.ContainsFunc(row, hasText):
			return row, nil
		}
	}
}

// isQuoted reports whether a cell of the current row is in quotes, which the parser does not tell.
func (r *csvRows) isQuoted(cell int) bool {
	line, column := r.parser.FieldPos(cell)
	at := r.lineStarts[line-r.linesBefore-1] + column - 1
	return at < len(r.text) && r.text[at] == '"'
}

func hasText(cell string) bool { return strings.TrimSpace(cell) != "" }

// start finds the separator in Excel's line sep=; or in the first row, and creates the parser.
func (r *csvRows) start() (err error) {
	for len(bytes.TrimSpace(r.pending)) == 0 {
		r.rowBytes = 0
		if err := r.fill(); err != nil {
			return err
		}
		if declared := separatorLine().FindSubmatch(r.pending[:len(r.pending)-1]); declared != nil {
			if r.separator, err = ParseSeparator(string(declared[1])); err != nil {
				return err
			}
			r.pending = nil
		}
	}
	unquoted := quotedCell().ReplaceAllString(string(r.pending), "x")
	if r.separator == 0 {
		if r.separator, err = detectSeparator(unquoted); err != nil {
			return err
		}
	}
	r.parser = csv.NewReader(r)
	r.parser.Comma, r.parser.FieldsPerRecord, r.parser.ReuseRecord = cmp.Or(r.separator, ','), -1, true
	r.parser.TrimLeadingSpace = r.separator != '\t' && strings.Contains(unquoted, string(r.separator)+" ")
	return nil
}

// detectSeparator returns the most frequent separator of a row, or 0 if it has none.
func detectSeparator(row string) (best rune, err error) {
	most := 0
	for _, separator := range separators {
		switch count := strings.Count(row, string(separator)); {
		case count > most:
			best, most, err = separator, count, nil
		case count == most && count > 0:
			err = fmt.Errorf("the separator may be %q or %q; name it with --separator", best, separator)
		}
	}
	return best, err
}

// Read implements io.Reader for the parser.
func (r *csvRows) Read(into []byte) (int, error) {
	for len(r.pending) == 0 {
		if err := r.fill(); err != nil {
			return 0, err
		}
		if r.rowBytes == 0 { // The parser would skip this empty line, and text would grow without a bound.
			r.pending = nil
		}
	}
	n := copy(into, r.pending)
	if len(r.text) == 0 || r.text[len(r.text)-1] == '\n' {
		r.lineStarts = append(r.lineStarts, len(r.text))
	}
	r.text, r.pending = append(r.text, into[:n]...), r.pending[n:]
	return n, nil
}

func (r *csvRows) fill() error {
	line, err := r.in.line()
	if r.rowBytes == 0 {
		r.rowLine = r.in.number
	}
	if err != nil {
		return err
	}
	if r.pending = append(line, '\n'); r.rowBytes > 0 || len(line) > 0 { // The parser skips empty lines.
		r.rowBytes += len(r.pending)
	}
	if r.rowBytes > r.in.maxBytes {
		return fmt.Errorf("%w, or a quoted cell is not closed", errTooLong)
	}
	return nil
}
