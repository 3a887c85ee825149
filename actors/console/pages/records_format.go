package pages

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/chronik-go/chronik/actors/console/search"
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
}

type headerShown struct {
	Name  string
	Value bytesShown
}

// bytesShown is a key or a value for people. What it is follows from its bytes alone; nobody guesses at
// formats that begin with a number, as those of schema registries do.
type bytesShown struct {
	Kind string // null, empty, text, JSON or bytes
	Text string
	Size int
	Cut  bool // there is more
}

func rowOf(topic string, hit *search.Hit) recordRow {
	row := recordRow{
		Topic: topic, Partition: hit.Partition, Offset: hit.Offset, Time: time.UnixMilli(hit.Time),
		Key: inLine(hit.Key), Value: inLine(hit.Value),
	}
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
		var spaced strings.Builder
		for _, one := range b.Data[:min(len(b.Data), shownInLine)] {
			spaced.WriteString(hex.EncodeToString([]byte{one}) + " ")
		}
		s.Text = strings.TrimSpace(spaced.String())
	}
	return s
}

// inFull shows as much as a browser lays out at once: JSON with its structure, and bytes as a dump.
func inFull(b search.Bytes) bytesShown {
	most := 64 << 10
	part := search.Bytes{Data: b.Data[:min(len(b.Data), most)], Size: b.Size}
	s := shape(part)
	var spread bytes.Buffer
	switch {
	case s.Kind == "bytes":
		const dumped = 4 << 10
		s.Cut = s.Cut || len(part.Data) > dumped
		s.Text = hex.Dump(part.Data[:min(len(part.Data), dumped)])
	case s.Kind == "text" && !s.Cut && len(b.Data) > 1 && strings.ContainsRune("{[", rune(b.Data[0])) &&
		json.Indent(&spread, b.Data, "", "  ") == nil && spread.Len() <= 4*most:
		s.Kind, s.Text = "JSON", spread.String()
	}
	return s
}

// shape tells text from bytes. Text has no NUL, and is UTF-8 to its end, or to where it was cut.
func shape(b search.Bytes) bytesShown {
	s := bytesShown{Size: b.Size, Cut: !b.Whole()}
	data := b.Data
	if s.Cut {
		data = trimRune(data)
	}
	switch {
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
