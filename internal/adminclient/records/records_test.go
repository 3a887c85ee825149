//test:race

package records

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func jsonOf(text []byte) *jsonInput {
	return &jsonInput{in: newInput(bytes.NewReader(text), len(text)), decoder: decoder{blocks: new(blocks)}}
}

// Records share blocks of memory, so each must keep its bytes while later ones are parsed.
func TestRecordsShareAllocationsAndKeepTheirBytes(t *testing.T) {
	const count = 3000
	for name, c := range map[string]struct {
		write       Write
		header, row string
		allocations float64 // encoding/csv makes a string of each row.
	}{
		"text": {Write{KeySeparator: new(":")}, "", "%s:%s\n", 0.2},
		"JSON": {Write{JSON: true}, "", `{"key":%q,"value":%q}` + "\n", 0.2},
		"CSV":  {Write{CSV: new(CSV)}, "key,value\n", "%s,%s\n", 1.2},
	} {
		valueOf := func(i int) string { return strings.Repeat(string(rune('a'+i%26)), 1+i%100+i%1000/999*blockBytes) }
		text := []byte(c.header)
		for i := range count {
			text = fmt.Appendf(text, c.row, fmt.Sprint(i), valueOf(i))
		}
		got := make([]*kgo.Record, count)
		allocations := testing.AllocsPerRun(1, func() {
			c.write.Input = bytes.NewReader(text)
			next := c.write.records(&target{partitions: 1, maxMessageBytes: 1 << 20}, t.Logf, false)
			for i := range got {
				got[i], _ = next()
			}
		})
		if allocations > c.allocations*count {
			t.Errorf("%s: got %v allocations for %d records", name, allocations, count)
		}
		for i, record := range got {
			if record == nil || string(record.Key) != fmt.Sprint(i) || string(record.Value) != valueOf(i) {
				t.Fatalf("%s: record %d has changed", name, i)
			}
		}
	}
}

// FuzzJSON: whatever bytes a record has, its line of JSON means the same record.
func FuzzJSON(f *testing.F) {
	f.Add([]byte("key"), []byte("value\n\x00"), "name", []byte("\xff"), int64(1796119260123), true)
	f.Add([]byte(nil), []byte("\u202e\U000e0001"), "\xfe", []byte(nil), int64(-1), false)
	f.Fuzz(func(t *testing.T, key, value []byte, name string, header []byte, milliseconds int64, null bool) {
		milliseconds %= 1 << 48
		want := &kgo.Record{
			Partition: 3, Key: append([]byte{}, key...), Value: append([]byte{}, value...),
			Timestamp: time.UnixMilli(milliseconds), Headers: []kgo.RecordHeader{{Key: name, Value: append([]byte{}, header...)}},
		}
		if null {
			want.Key, want.Value, want.Headers[0].Value = nil, nil, nil
		}
		text := AppendLine(nil, want)
		got, _, err := jsonOf(text).next()
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if !got.Timestamp.Equal(want.Timestamp) {
			t.Errorf("%s: got time %v, want %v", text, got.Timestamp, want.Timestamp)
		}
		got.Timestamp = want.Timestamp
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	})
}

// One decoder reads line after line, and a broken one is noticed where it is.
func TestLinesAreReadOneByOne(t *testing.T) {
	good := []string{`{"value":"a"}`, ` {"value":"\u0062"} `, `{"key":null,"value":"c","time":0}`}
	for _, text := range []string{`{"value":"a"} x`, `{"value":"a"}{"value":"b"}`, `{"value":`, `"a"`} {
		all, err := parseAll(asJSON, strings.Join(append(good, text), "\n"))
		if summarize(all) != "~=a|~=b|~=c @0" || err == nil || !strings.HasPrefix(err.Error(), "line 4: ") {
			t.Errorf("%s: got %s, %v, want three records and an error in line 4", text, summarize(all), err)
		}
	}
}

// BenchmarkParse measures what a line costs that read --json has printed.
func BenchmarkParse(b *testing.B) {
	text := AppendLine(nil, &kgo.Record{
		Topic: "orders", Offset: 123456, Timestamp: time.UnixMilli(1796119260123), Key: []byte("key7"),
		Value: []byte(strings.Repeat("some text of a log ", 5)),
	})
	b.SetBytes(int64(len(text)))
	b.ReportAllocs()
	lines := bytes.Repeat(text, 10_000)
	in := jsonOf(lines)
	for b.Loop() {
		if _, _, err := in.next(); errors.Is(err, io.EOF) {
			in = jsonOf(lines)
		} else if err != nil {
			b.Fatal(err)
		}
	}
}

// FuzzParseLine: what anybody may write as JSON gives a record or an error.
func FuzzParseLine(f *testing.F) {
	for _, text := range []string{
		`{"value":"a"}`, `{"value":null,"key":"k","time":"2026-12-24T10:00:00Z"}`, `{"value":{}}`, `{}`, `null`, `[]`, `{"value":`,
		`{"value_base64":"!"}`, `{"value":"a","headers":[null]}`, `{"value":"a"}{"value":"b"}`, `{"value":"a","time":null}`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if record, _, err := jsonOf(text).next(); (record == nil) == (err == nil) {
			t.Errorf("%q: got %v and %v, want one of them", text, record, err)
		}
	})
}

func TestLinesOfOtherPrograms(t *testing.T) {
	for text, want := range map[string]string{
		`{"value": "\u00f6\ud83d\ude00"}`:                      "~=ö😀",
		`{"key": 7, "value": {"a": 1}, "time": 1798108200123}`: `7={"a":1} @1798108200123`,
		`{"Key":"a","\u006bey":"b","VALUE":["\ud83d", "<"]}`:   `b=["\ud83d","<"]`,
		`{"value":"\ufffd\\ud83d\ud83d\ude00"}`:                "~=\ufffd\\ud83d😀",
		`{"value":"","headers":[{"Value":"b","Key":"a"}]}`:     `~= a:b`,
		"\ufeff\ufeff" + `{"value_base64":"","headers":null}`:  `~=`,
	} {
		if record, _, err := jsonOf([]byte(text)).next(); record == nil || summarize([]*kgo.Record{record}) != want {
			t.Errorf("%s: got %+v, %v, want %s", text, record, err, want)
		}
	}
}

// FuzzAgainstEncodingJSON: a line that is accepted is valid JSON, and has the value that encoding/json finds.
func FuzzAgainstEncodingJSON(f *testing.F) {
	for _, text := range []string{
		`{"topic":"a","partition":1,"offset":7,"time":"2026-12-24T10:00:00.001Z","key":"k","value":"v","headers":[]}`,
		`{"value":"{\"a\":\"b\\n\"}", "headers": [{"key":"a","value":null},{"key_base64":"/w==","value_base64":""}]}`,
		`{"value":"a","value":null}`, `{"partition":007,"value":""}`, `{"offset":-0,"value":"\/\u0041"}`, `{"value":"a",}`, `{,"value":"a"}`,
		`{"value":null,"key":"a","headers":[,]}`, `{"partition":4294967296,"value":"a"}`, `{"Value":"a"}`, `{"value":"a" } `,
		`{"value":"\u00f6\u0000\ud83d\ude00"}`, `{"value":"\ud83dx"}`, `{"value":"\ude00\ud83d"}`, `{"value":"\u+0f6"}`, `{"value":"\`,
		`{"key":7,"value":{"a": ["}", {}]},"time":1798108200}`, `{"value":{"a"}}`, `{"value":1.5}`, `{"value":01}`, `{"value":`,
	} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		text = bytes.TrimSpace(text)
		got, _, err := jsonOf(text).next()
		if err != nil || text[0] != '{' || bytes.ContainsAny(text, "\r\n") {
			return
		}
		var want struct{ Value any }
		if !json.Valid(text) {
			t.Fatalf("%s is accepted", text)
		}
		_ = json.Unmarshal(text, &want) // A number may be too large for a float.
		if value, isString := want.Value.(string); isString && value != string(got.Value) {
			t.Errorf("%s: got %q, want %q", text, got.Value, value)
		}
	})
}

// A file means the same records however an editor or a shell has saved it; bytes that are no text stay as
// they are.
func TestFilesMeanTheSameHoweverTheyAreSaved(t *testing.T) {
	for text, want := range map[string]string{
		"a\rb\r\rc\r": "a|b||c", "a\rb\nc": "a\rb|c", "größe\nb": "größe|b", "\ufeffgröße\r\nb\r\n": "größe|b", "\xff\xfea\x00\r\x00\n\x00\xf6\x00": "a|ö",
		"\xfe\xff\x00a\x00\n\x00\xf6": "a|ö", "\xff\x00\n\xfe": "\xff\x00|\xfe", "\xff": "\xff", "\n": "", "": "",
	} {
		in := newInput(strings.NewReader(text), 100)
		var got []string
		for {
			line, err := in.line()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			got = append(got, string(line))
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// FuzzInput: lines are cut alike however large the buffer is that they meet, and none is lost.
func FuzzInput(f *testing.F) {
	f.Add("\ufeffa\r\nb\n\nc", 100)
	f.Add("a\n"+strings.Repeat("b", 70), 64)
	f.Fuzz(func(t *testing.T, text string, most int) {
		if strings.HasPrefix(text, "\xff\xfe") || strings.HasPrefix(text, "\xfe\xff") {
			return // it is another text
		}
		most = max(1, most%1000)
		in := newInput(strings.NewReader(text), most)
		if !strings.Contains(text, "\n") {
			text = strings.ReplaceAll(text, "\r", "\n")
		}
		want := strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n")
		if want[len(want)-1] == "" {
			want = want[:len(want)-1]
		}
		for i := 0; ; i++ {
			line, err := in.line()
			switch {
			case errors.Is(err, io.EOF) && i == len(want):
				return
			case err != nil && i < len(want) && len(want[i]) > most:
				return
			case err != nil:
				t.Fatalf("line %d: got %v", i+1, err)
			case string(line) != strings.TrimSuffix(want[i], "\r") && string(line) != want[i]:
				t.Fatalf("line %d: got %q, want %q", i+1, line, want[i])
			}
		}
	})
}

// What a topic does not take is told in numbers that differ, however close they are.
func TestTooLargeByAByte(t *testing.T) {
	to := &target{topic: "orders", maxMessageBytes: 1 << 20}
	record := &kgo.Record{Value: make([]byte, 1<<20-100)}
	for to.check(record) == nil {
		record.Value = append(record.Value, 0)
	}
	if text := to.check(record).Error(); !strings.Contains(text, "1 048 577") || !strings.Contains(text, "1 048 576") {
		t.Errorf("got %q", text)
	}
}
