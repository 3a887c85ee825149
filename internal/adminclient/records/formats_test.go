package records

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/textfile"
)

// parseAll parses an input that arrives byte by byte.
func parseAll(w Write, input string) (all []*kgo.Record, err error) {
	w.Input = iotest.OneByteReader(strings.NewReader(input))
	for next := w.records(&target{partitions: 4, maxMessageBytes: 1000}, func(string, ...any) {}, false); ; {
		record, err := next()
		if errors.Is(err, io.EOF) {
			return all, nil
		}
		if err != nil {
			return all, err
		}
		all = append(all, record)
	}
}

// summarize writes records as "key=value header:value @milliseconds", with ~ for null.
func summarize(all []*kgo.Record) string {
	orNull := func(data []byte) string {
		if data == nil {
			return "~"
		}
		return string(data)
	}
	var texts []string
	for _, record := range all {
		text := orNull(record.Key) + "=" + orNull(record.Value)
		for _, header := range record.Headers {
			text += " " + header.Key + ":" + orNull(header.Value)
		}
		if !record.Timestamp.IsZero() {
			text += fmt.Sprint(" @", record.Timestamp.UnixMilli())
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, "|")
}

type inputCase struct {
	write       Write
	input, want string
}

var asJSON, asCSV = Write{JSON: true}, Write{CSV: &CSV{}}

// annotatedExport is a file of read --csv to which a user has added a column.
const annotatedExport = "topic,partition,offset,time,key,value,headers,encoding,Remark\n" +
	"t,0,0,,k,'=1,,,checked\nt,0,1,,k,,,value:null,\n"

func TestColumnsThatAreNotWrittenAreNamed(t *testing.T) {
	for input, want := range map[string]string{
		annotatedExport: "Remark", "topic,value\nkitchen,21\n": "topic", "key,value\na,1\n": "",
		(&CSVOutput{Separator: ','}).Header(true) + "t,0,0,,k,v,,\n": "",
	} {
		w, got := Write{CSV: &CSV{}, Input: strings.NewReader(input)}, ""
		note := func(format string, values ...any) { got += fmt.Sprintf(format, values...) }
		_, err := w.records(&target{partitions: 1, maxMessageBytes: 1000}, note, false)()
		if err != nil || strings.TrimPrefix(got, "warning: these columns are not written: ") != want {
			t.Errorf("%q: got %q, %v, want %q", input, got, err, want)
		}
	}
}

func TestInputsAsPeopleSaveThem(t *testing.T) {
	for _, c := range []inputCase{
		{Write{KeySeparator: new(":")}, "a:1\r\n \r\nb:2\r\n\r\n", "a=1|b=2"},
		{Write{}, "a\n\nb", "~=a|~=|~=b"},
		{asJSON, `{"key":12345678901234567890,"value":{"b": 1.50, "a":["}"]}}`, `12345678901234567890={"b":1.50,"a":["}"]}`},
		{asJSON, `{"value":true,"offset":1,"time":1798108200}`, "~=true @1798108200000"},
		{asJSON, `{"value":"","time":1798108200123456}`, "~= @1798108200123"},
		{asJSON, `{"value":"","offset":1,"time":1798108200123456}`, "~= @1798108200123456"},
		{asJSON, `{"topic":"t","partition":0,"offset":1,"tstype":"create","ts":5,"broker":1,` +
			`"headers":["a","1","b",null],"key":null,"payload":"v"}`, "~=v a:1 b:~ @5"},
		{asJSON, "{\n \"topic\": \"t\", \"key\": \"k\",\n \"headers\": [\n{\"key\":\"a\",\"value\":\"1\"}\n],\n" +
			"\"timestamp\": 7, \"partition\": 0, \"offset\": 1\n}\n{\n\"value\": 2\n}\n", "k=~ a:1 @7|~=2"},
		{asJSON, "[\r{\"value\":1,\"headers\":{\"b\":[1,2],\"a\":\"x\"}},\r{\"value\":\"2\"}\r]", "~=1 b:1 b:2 a:x|~=2"},
		{asCSV, "\ufeffKey;VALUE;\r\na;\"1;\"\"2\"\"\n3\";\r\n;;\r\n;'=x;\r\n", "a=1;\"2\"\n3|~='=x"},
		{asCSV, annotatedExport, "k==1|k=~"},
		{asCSV, "sep=;\ra,b;key\r1,5;007\r", `007={"a,b":"1,5","key":"007"}`},
		{asCSV, "\xff\xfea\x00\t\x00b\x00\n\x00\xf6\x00\t\x002\x00", `~={"a":"ö","b":"2"}`},
		{asCSV, "value, timestamp\nx, \"2026-12-24 10:30Z\"", "~=x @1798108200000"},
		{
			Write{CSV: &CSV{Columns: []string{"id", "at", "v"}, KeyColumn: "ID", TimeColumn: "at", ValueColumn: "v"}, Tombstones: true},
			"1,1798108200,x\n2,,\n", "1=x @1798108200000|2=~",
		},
	} {
		if all, err := parseAll(c.write, c.input); err != nil || summarize(all) != c.want {
			t.Errorf("%q: got %q, %v, want %q", c.input, summarize(all), err, c.want)
		}
	}
}

func TestErrorsNameTheLineAndTheCause(t *testing.T) {
	for _, c := range []inputCase{
		{asJSON, "\n{\"value\":1\n{\"value\":2}", "line 2: the JSON ends too early"},
		{asJSON, `[{"value":1}`, "line 1: the JSON ends too early"},
		{asJSON, `{"value":1,"partition":"x"}`, `line 1: partition or offset: "x" is not a whole number`},
		{asJSON, `{"value":1,"headers":["a"]}`, "line 1: headers must be"},
		{asJSON, `{"value":1,"time":5}`, `line 1: "5" is no point in time: its unit is unclear`},
		{asJSON, `{"payload":null,"payload_error":"x"}`, `line 1: a record has no field "payload_error"`},
		{asJSON, `{"value":[` + strings.Repeat("1,\n", 5000), "line 1: it is larger"},
		{asJSON, `{"value":"a` + "\n" + `{"value":"b"}`, "line 1: the JSON ends too early"},
		{asJSON, "[\n{\"value\":1},\n\n{\"value\":\n01}]", "line 4: it is not valid JSON"},
		{asJSON, "[{\"value\":1},\n2]", `line 2: "2]" is not a JSON object`},
		{asJSON, "{\"value\":1}\nhello", `line 2: "hello" is not a JSON object`},
		{asJSON, `{"value":"\ud83dx"}`, `line 1: a \u escape is half a surrogate pair`},
		{asJSON, `{"value":"C:\dir"}`, "line 1: it is not valid JSON: invalid escape"},
		{asJSON, `{"value_base64":null}`, "line 1: null is not base64"},
		{asJSON, "{\"value\":\"gr\xf6\"}", "line 1: it is no UTF-8"},
		{asJSON, "[" + strings.Repeat(`{"value":1},`, 1000), "line 1: it is larger than the topic allows (max.message.bytes); if"},
		{asJSON, "{\x00}\x00", "line 1: it has zero bytes"},
		{asCSV, "\x00a\x00\n", "line 1: it has zero bytes"},
		{Write{}, "\xff\xfea\x00\n\x00\x3d\xd8b\x00", "line 2: it begins like UTF-16"},
		{asCSV, "value,headers\nx,[] x\n", "line 2: headers must be"},
		{asCSV, "a,b\n\"1\n\",2\n\n3\n", "line 5: the row has 1 cell"},
		{asCSV, "a,b\n1,2,3\n", "line 2: cell 3"},
		{asCSV, "a,A\n", "line 1: the header has the column"},
		{asCSV, "a,b;c\n", "line 1: the separator may be"},
		{asCSV, "Orders\na;b\n", "line 2: the row has a separator"},
		{asCSV, "a\n\"1\n2\n", "line 2: a quoted cell is not closed"},
		{asCSV, "a\n\"" + strings.Repeat("\n", 9000), "line 2: it is larger"},
		{asCSV, "a\ngr\xf6\n", "line 2: it is not UTF-8"},
		{asCSV, "value,encoding\nx,value:null\n", "line 2: the value has text"},
	} {
		if _, err := parseAll(c.write, c.input); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%.80q: got %v, want %q", c.input, err, c.want)
		}
	}
}

func TestUTF16WithoutAMarkIsRefusedInAnyScript(t *testing.T) {
	w := asCSV
	w.Input = strings.NewReader("8\x04<\x04O\x04\r\x00\n\x00")
	_, err := w.records(&target{partitions: 1, maxMessageBytes: 1000}, func(string, ...any) {}, false)()
	if !errors.Is(err, textfile.ErrZeroByte) {
		t.Errorf("got %v", err)
	}
}

func TestNestedJSONIsCompacted(t *testing.T) {
	for _, value := range []string{`{"a":[1,"b c"]}`, `{ "a":[1,"b c"]}`, `{"a"  :[1,"b c"]}`, `{"a":[1 ,"b c"]}`, "{\"a\":[1,\"b c\"\t]}", `{"a":[1,"b c"]} `} {
		if all, err := parseAll(asJSON, `{"key":"k","value": `+value+`}`); err != nil || summarize(all) != `k={"a":[1,"b c"]}` {
			t.Errorf("%s: got %q, %v", value, summarize(all), err)
		}
	}
}

func TestNestedJSONKeepsItsEscapes(t *testing.T) {
	all, err := parseAll(asJSON, `{"key":"\ufffd","value":{"a":"\ud83d"}}`)
	if want := "\ufffd" + `={"a":"\ud83d"}`; err != nil || summarize(all) != want {
		t.Errorf("got %q, %v, want %q", summarize(all), err, want)
	}
}

// Records share blocks of memory, and the limit of their size is for each of them.
func TestManyRecordsKeepTheirValues(t *testing.T) {
	var objects, want []string
	for i := range 3000 {
		objects = append(objects, fmt.Sprintf("{\"key\":\"\\t%d\",\n\"value\":{\"a\": %[1]d}}", i))
		want = append(want, fmt.Sprintf("\t%d={\"a\":%[1]d}", i))
	}
	for _, input := range []string{strings.Join(objects, "\n"), "[" + strings.Join(objects, ",") + "]"} {
		if all, err := parseAll(asJSON, input); err != nil || summarize(all) != strings.Join(want, "|") {
			t.Errorf("%.40q: got %d records, %v", input, len(all), err)
		}
	}
}

// FuzzCSV checks that a row gives back its record, and has no formula even if it is split at another separator.
func FuzzCSV(f *testing.F) {
	for _, text := range []string{
		"", "=1+1", "'=1", "''-1", " @a", "\t=1", "a\r\nb", "\xff", "\xf8", "a;=1", "a\n\n+1", "[1,-2]", "a,'=1", "a,\n=1", "a;\"=1",
	} {
		f.Add([]byte(text), int64(-1), false)
	}
	f.Add([]byte("a"), int64(1796119260123), true)
	formulas := map[rune]*regexp.Regexp{
		',': regexp.MustCompile(`(^|[;\t\n])[\s"]*[=+@-]`), ';': regexp.MustCompile(`(^|[,\t\n])[\s"]*[=+@-]`),
	}
	f.Fuzz(func(t *testing.T, data []byte, millis int64, null bool) {
		if data = append([]byte{}, data[:min(len(data), 200)]...); null {
			data = nil
		}
		want := &kgo.Record{
			Partition: 3, Key: data, Value: data, Timestamp: time.UnixMilli(millis % (1 << 48)).UTC(),
			Headers: []kgo.RecordHeader{{Key: string(data), Value: data}},
		}
		for separator, formula := range formulas {
			out := CSVOutput{Separator: separator}
			row := string(out.AppendRow(nil, want, nil))
			cells, err := (&csvRows{in: newInput(strings.NewReader(row), len(row)), separator: separator}).next()
			if err != nil || formula.MatchString(strings.Join(cells, "\n")) {
				t.Errorf("%q has a formula or is invalid: %v", row, err)
			}
			all, err := parseAll(asCSV, out.Header(true)+row)
			if err != nil || len(all) != 1 {
				t.Fatalf("%q: got %d records, %v", row, len(all), err)
			}
			if all[0].Timestamp = all[0].Timestamp.UTC(); !reflect.DeepEqual(all[0], want) {
				t.Errorf("%q: got %+v, want %+v", row, all[0], want)
			}
		}
	})
}
