package records

import (
	"bytes"
	"encoding/base64"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/textfile"
)

// recordColumns are the columns that CSVOutput prints. An empty key cell is null and an empty value cell is
// empty. The column encoding lists the exceptions: key:empty, value:null, key:base64 and value:base64.
var recordColumns = []string{"topic", "partition", "offset", "time", "key", "value", "headers", "encoding"}

// CSVOutput formats records as rows of CSV, from which Write restores them exactly.
type CSVOutput struct {
	Separator rune
	Decoded   bool // The rows also have the columns key_decoded and value_decoded.
}

// Header returns the first row. Excel needs the byte order mark to recognize UTF-8.
func (o *CSVOutput) Header(withBOM bool) string {
	columns := recordColumns
	if o.Decoded {
		columns = slices.Concat(columns, decodedColumns)
	}
	return o.HeaderOf(columns, withBOM)
}

// HeaderOf is like Header, for a table with other columns.
func (o *CSVOutput) HeaderOf(titles []string, withBOM bool) string {
	row := string(o.appendCells(nil, titles))
	if withBOM {
		return textfile.Mark + row
	}
	return row
}

// AppendRow appends the row of a record. The argument decoded may be nil unless o.Decoded is set.
func (o *CSVOutput) AppendRow(b []byte, record *kgo.Record, decoded *Decoded) []byte {
	var encoding []string
	if record.Key != nil && len(record.Key) == 0 {
		encoding = append(encoding, "key:empty")
	}
	if record.Value == nil {
		encoding = append(encoding, "value:null")
	}
	encode := func(name string, data []byte) string {
		if isCellText(data) {
			return string(data)
		}
		encoding = append(encoding, name+":base64")
		return base64.StdEncoding.EncodeToString(data)
	}
	key, value, headers := encode("key", record.Key), encode("value", record.Value), ""
	if len(record.Headers) > 0 {
		headers = string(appendHeaders(nil, record.Headers))
	}
	cells := []string{
		record.Topic, strconv.Itoa(int(record.Partition)), strconv.FormatInt(record.Offset, 10),
		strings.Trim(string(appendTime(nil, record.Timestamp)), `"`), key, value, headers,
		strings.Join(encoding, " "),
	}
	if o.Decoded {
		cells = append(cells, string(decoded.Key.JSON), string(decoded.Value.JSON))
	}
	return o.appendCells(b, cells)
}

func (o *CSVOutput) appendCells(b []byte, cells []string) []byte {
	for i, cell := range cells {
		if i > 0 {
			b = utf8.AppendRune(b, o.Separator)
		}
		b = o.AppendCell(b, cell)
	}
	return append(b, '\n')
}

// AppendCell appends a text so that no spreadsheet splits it or takes it for a formula. Unlike csv.Writer, it
// quotes for all separators, since a spreadsheet may split at several.
func (o *CSVOutput) AppendCell(b []byte, cell string) []byte {
	if cell = escapeFormulas(cell, o.Separator); strings.ContainsAny(cell, separators+"\" \n\r") {
		cell = `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
	}
	return append(b, cell...)
}

// isCellText reports whether readers of CSV leave data as it is. They change CR, for example.
func isCellText(data []byte) bool {
	isControl := func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }
	return utf8.Valid(data) && !bytes.ContainsFunc(data, isControl) && !bytes.HasPrefix(data, []byte("\t"))
}

// escapeFormulas puts an apostrophe at each of formulaStarts. A comma in a file with commas needs none, since
// a program that splits there honours the quotes too, so that JSON such as [1,-2] stays as it is.
func escapeFormulas(cell string, separator rune) string {
	var escaped []byte
	from := 0
	for _, at := range formulaStarts(cell) {
		if at == 0 || rune(cell[at-1]) != separator || cell[at] == '\'' {
			escaped, from = append(append(escaped, cell[from:at]...), '\''), at
		}
	}
	return string(escaped) + cell[from:]
}

// unescapeFormulas reverses escapeFormulas.
func unescapeFormulas(cell string) string {
	var plain []byte
	from := 0
	for _, at := range formulaStarts(cell) {
		if cell[at] == '\'' {
			plain, from = append(plain, cell[from:at]...), at+1
		}
	}
	return string(plain) + cell[from:]
}

// formulaStarts returns the indexes at which a spreadsheet may begin a cell, and from which only spaces and
// quotes lead to the sign of a formula. A spreadsheet that expects another separator overlooks the quotes of
// the cell, so that it also begins cells after separators and line ends inside it.
func formulaStarts(cell string) []int {
	var starts []int
	for at, leadsToSign := len(cell), false; at > 0; {
		r, size := utf8.DecodeLastRuneInString(cell[:at])
		at -= size
		switch r {
		case '=', '+', '-', '@', '＝', '＋', '－', '＠':
			leadsToSign = true
		case '"', '\'':
		default:
			leadsToSign = leadsToSign && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r))
		}
		if leadsToSign && (at == 0 || strings.IndexByte(",;\t\n", cell[at-1]) >= 0) {
			starts = append(starts, at)
		}
	}
	slices.Reverse(starts)
	return starts
}
