package records

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/adminclient/records"
	"github.com/chronik-go/chronik/internal/show"
)

// Shape says how records are printed.
type Shape struct {
	Hex          bool    `name:"hex" xor:"shape" help:"Print keys, headers and values as hexadecimal numbers and text side by side."`
	Format       *string `name:"format" xor:"shape" placeholder:"TEXT" help:"Print this for each record: %t topic, %p partition, %o offset, %k key, %v value, %d time, %h{%k=%v } headers, %K and %V sizes, %% percent, \\n new line."`
	KeySeparator *string `name:"key-separator" xor:"shape" placeholder:"TEXT" help:"Print the key and this text before each value; \\t is a tab."`
	CSV          bool    `name:"csv" xor:"shape" help:"Print CSV with a header row, for spreadsheets and for write --csv."`
	Separator    string  `name:"separator" placeholder:"CHAR" help:"Separator for --csv: comma, semicolon, tab or the vertical bar (default comma)."`
}

// printed appends what is printed for a record. What it appends can drive a terminal unless safe is true.
type printed struct {
	append func([]byte, *kgo.Record, *records.Decoded) []byte
	safe   bool
	header func(decodes bool) string // If it is not nil, its result is printed before the first record.

	omitsKey, omitsValue bool
}

func (s *Shape) printed(asJSON, toFile bool) (printed, error) {
	given := s.CSV || s.Hex || s.Format != nil || s.KeySeparator != nil
	switch {
	case asJSON && given:
		return printed{}, ops.Misuse("--json is a format already: " +
			"leave out --csv, --hex, --format and --key-separator")
	case s.CSV:
		csv, err := s.csvOutput()
		if err != nil {
			return printed{}, err
		}
		return printed{append: csv.AppendRow, header: func(decodes bool) string {
			csv.Decoded = decodes
			return csv.Header(toFile)
		}}, nil
	case s.Separator != "":
		return printed{}, ops.Misuse("--separator needs --csv; for lines with keys there is --key-separator")
	case asJSON:
		return printed{append: records.AppendDecodedLine, safe: true}, nil
	case s.Hex:
		return printed{append: appendHex, safe: true}, nil
	case s.Format != nil:
		layout := likeKcat(*s.Format)
		formatter, err := kgo.NewRecordFormatter(layout)
		if err != nil {
			return printed{}, ops.Misuse("--format: %v; read --help lists what it can have", err)
		}
		return printed{
			append: func(b []byte, record *kgo.Record, decoded *records.Decoded) []byte {
				return formatter.AppendRecord(b, withJSON(record, decoded))
			},
			omitsKey: !strings.Contains(layout, "%k"), omitsValue: !strings.Contains(layout, "%v"),
		}, nil
	case s.KeySeparator != nil:
		between := unescape(*s.KeySeparator)
		return printed{append: func(b []byte, record *kgo.Record, decoded *records.Decoded) []byte {
			b = append(append(b, decoded.Key.Or(record.Key)...), between...)
			return append(append(b, decoded.Value.Or(record.Value)...), '\n')
		}}, nil
	}
	return printed{omitsKey: true, append: func(b []byte, record *kgo.Record, decoded *records.Decoded) []byte {
		return append(append(b, decoded.Value.Or(record.Value)...), '\n')
	}}, nil
}

func (s *Shape) csvOutput() (*records.CSVOutput, error) {
	separator, err := records.ParseSeparator(s.Separator)
	if err != nil {
		return nil, ops.Misuse("--separator: %v", err)
	}
	return &records.CSVOutput{Separator: cmp.Or(separator, ',')}, nil
}

// likeKcat translates the letters that kcat has for what franz-go writes otherwise: %s and %S for the value
// and its size, %T for the time in milliseconds. What is in braces belongs to a letter before them.
func likeKcat(format string) string {
	var b strings.Builder
	depth := 0
	for i := 0; i < len(format); i++ {
		switch next := format[i]; {
		case next == '\\' && i+1 < len(format):
			b.WriteByte(next)
			i++
		case next == '%' && i+1 < len(format):
			b.WriteByte(next)
			i++
			if letter := strings.IndexByte("sST", format[i]); letter >= 0 && depth == 0 {
				b.WriteByte("vVd"[letter])
				continue
			}
		case next == '{':
			depth++
		case next == '}':
			depth--
		}
		b.WriteByte(format[i])
	}
	return b.String()
}

// escapes are what people type for characters that a shell makes hard to give.
var escapes = strings.NewReplacer(`\\`, `\`, `\t`, "\t", `\n`, "\n", `\r`, "\r", `\0`, "\x00")

func unescape(text string) string { return escapes.Replace(text) }

// appendHex writes a record as hexdump -C does, under a line that says where it is.
func appendHex(b []byte, record *kgo.Record, decoded *records.Decoded) []byte {
	b = fmt.Appendf(b, "%s, partition %d, offset %d, %s\n", show.Text(record.Topic), record.Partition,
		record.Offset, record.Timestamp.UTC().Format(time.RFC3339Nano))
	b = appendDecoded(appendDump(b, "key", record.Key), &decoded.Key)
	for _, header := range record.Headers {
		b = appendDump(b, "header "+show.Text(header.Key), header.Value)
	}
	return append(appendDecoded(appendDump(b, "value", record.Value), &decoded.Value), '\n')
}

func appendDecoded(b []byte, field *records.DecodedField) []byte {
	if field.JSON == nil {
		return b
	}
	return fmt.Appendf(b, "%s schema %d: %s\n", field.Type, field.ID, show.EscapeJSON(field.JSON))
}

func appendDump(b []byte, name string, bytes []byte) []byte {
	switch {
	case bytes == nil:
		return fmt.Appendf(b, "%s: null\n", name)
	case len(bytes) == 0:
		return fmt.Appendf(b, "%s: empty\n", name)
	}
	return fmt.Appendf(b, "%s: %s\n%s", name, show.Bytes(int64(len(bytes))), hex.Dump(bytes))
}
