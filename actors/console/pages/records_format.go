package pages

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/chronik-go/chronik/actors/console/search"
	"github.com/chronik-go/chronik/internal/schema/formats"
	"github.com/chronik-go/chronik/internal/textfile"
)

// recordRow is a record as a page shows it.
type recordRow struct {
	Topic     string
	Partition int32
	Offset    int64
	Time      time.Time
	Key       bytesShown
	Value     bytesShown
	Headers   []headerShown
	Cells     []cellShown

	MoreHeaders bool // The record has more headers than a search returns.
}

type headerShown struct {
	Name  string
	Value bytesShown
}

// bytesShown is a key or a value for people.
type bytesShown struct {
	Kind string // null, empty, text, JSON, decoded or bytes
	Text string
	Size int
	Cut  bool // there is more

	// Schema is set if the data names a schema. Then either Raw or Problem is set too.
	Schema  *schemaLink
	Raw     *bytesShown // The data before decoding.
	Problem string      // The reason why the data is not decoded.
	Warning string      // The reason why the decoded data may not be what the producer meant.
}

func rowOf(topic string, hit *search.Hit, decoder recordDecoder) recordRow {
	row := recordRow{
		Topic: topic, Partition: hit.Partition, Offset: hit.Offset, Time: time.UnixMilli(hit.Time),
		MoreHeaders: hit.Short, Cells: cellsOf(hit),
	}
	row.Key, row.Value = decoder.inLine(hit)
	for _, one := range hit.Headers {
		row.Headers = append(row.Headers, headerShown{one.Key, inLine(one.Value)})
	}
	return row
}

// shownInLine is how many bytes a list shows that are no text.
const shownInLine = 24

// inLine shows the beginning of something in one line.
func inLine(b search.Bytes) bytesShown {
	s := shape(b)
	if s.Kind == "bytes" {
		s.Cut = s.Cut || len(b.Data) > shownInLine
		s.Text = fmt.Sprintf("% x", b.Data[:min(len(b.Data), shownInLine)])
	}
	return s
}

// Limits of an expanded key or value, in bytes. Longer content is cut, so that a browser lays it out at once.
const (
	maxShownText = 64 << 10
	maxShownJSON = 256 << 10
	maxShownDump = 4 << 10
	// maxIndentation limits the spaces that formatting adds, which grow with the square of the nesting depth.
	// JSON that needs more is shown as text.
	maxIndentation = 8 << 20
)

// inFull formats a key or a value: JSON is indented, and binary data becomes a hex dump.
func inFull(b search.Bytes) bytesShown {
	if indented := indentJSON(b); indented != nil {
		shown := trimRune(indented[:min(len(indented), maxShownJSON)])
		return bytesShown{Kind: "JSON", Text: string(shown), Size: b.Size, Cut: len(shown) < len(indented)}
	}
	s := shape(search.Bytes{Data: b.Data[:min(len(b.Data), maxShownText)], Size: b.Size, Omitted: b.Omitted})
	if s.Kind == "bytes" {
		s.Cut = s.Cut || len(b.Data) > maxShownDump
		s.Text = hex.Dump(b.Data[:min(len(b.Data), maxShownDump)])
	}
	return s
}

// indentJSON returns nil unless b is a JSON object or array. It changes only white space, so numbers keep
// their digits, and keys their order.
func indentJSON(b search.Bytes) []byte {
	data := bytes.TrimSpace(textfile.TrimMark(b.Data))
	if !b.Whole() || len(data) == 0 || data[0] != '{' && data[0] != '[' {
		return nil
	}
	var indented bytes.Buffer
	if !utf8.Valid(data) || !formats.IndentationFits(data, maxIndentation) ||
		json.Indent(&indented, data, "", "  ") != nil {
		return nil
	}
	return indented.Bytes()
}

// shape tells text from bytes. Text has no NUL, and is UTF-8 to its end, or to where it was cut.
func shape(b search.Bytes) bytesShown {
	s := bytesShown{Size: b.Size, Cut: !b.Whole()}
	data := b.Data
	if s.Cut {
		data = trimRune(data)
	}
	switch {
	case b.Omitted:
		s.Kind = "omitted"
	case b.Data == nil:
		s.Kind = "null"
	case b.Size == 0:
		s.Kind = "empty"
	case !utf8.Valid(data) || bytes.IndexByte(data, 0) >= 0:
		s.Kind = "bytes"
	default:
		s.Kind, s.Text = "text", string(data)
	}
	return s
}

// trimRune removes the beginning of a character from the end.
func trimRune(data []byte) []byte {
	for i := 1; i <= min(utf8.UTFMax-1, len(data)); i++ {
		if at := len(data) - i; utf8.RuneStart(data[at]) {
			if !utf8.FullRune(data[at:]) {
				return data[:at]
			}
			break
		}
	}
	return data
}
