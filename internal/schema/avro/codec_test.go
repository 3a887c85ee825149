package avro

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/schema"
)

const (
	wideDecimal = `{"type":"bytes","logicalType":"decimal","precision":18,"scale":2}`
	price       = `["null",{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}]`
	optionalMap = `["null",{"type":"map","values":"int"}]`
	fixedOfSize = `{"type":"fixed","name":"F","size":`
)

func array(items string) string { return `{"type":"array","items":` + items + "}" }
func long(number int64) string  { return string(binary.AppendVarint(nil, number)) }

func logical(kind, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, kind, name)
}

var conversions = []struct{ schema, payload, json string }{
	{`"null"`, "", `null`},
	{`"long"`, long(math.MinInt64), `-9223372036854775808`},
	{`"float"`, "\xcd\xcc\xcc\x3d", `0.1`},
	{`"float"`, "\x00\x00\x00\x80", `-0`},
	{`"float"`, "\x00\x00\x80\xff", `"-Infinity"`},
	{`"double"`, "\x00\x00\x00\x00\x00\x00\xf8\x7f", `"NaN"`},
	{`"string"`, "\x0aé\n\x1b<", `"é\n\u001B<"`},
	{`"bytes"`, "a\xff", `"a\u00FF"`},
	{record("R", `z "bytes"`, `a "boolean"`), "\x02\x00\x01", `{"z":"\u0000","a":true}`},
	{array(`{"type":"enum","name":"E","symbols":["A","B"]}`), "\x04\x02\x00\x00", `["B","A"]`},
	{array(`["null","int","long"]`), "\x06\x00\x02\x02\x04\x02\x00", `[null,{"int":1},{"long":1}]`},
	{optionalMap, "\x02\x02\x02k\x02\x00", `{"k":1}`},
	{optionalMap, "\x02\x02\x06map\x02\x00", `{"map":{"map":1}}`},
	{`["null",` + record("R", `null "null"`) + "]", "\x02", `{"R":{"null":null}}`},
	{logical("int", "date"), long(-1), `"1969-12-31"`},
	{logical("int", "time-millis"), long(1500), `"00:00:01.5"`},
	{logical("long", "time-micros"), long(-1), `-1`},
	{logical("long", "timestamp-millis"), long(-1), `"1969-12-31T23:59:59.999Z"`},
	{logical("long", "timestamp-millis"), long(math.MaxInt64), `9223372036854775807`},
	{logical("long", "timestamp-nanos"), long(math.MinInt64), `"1677-09-21T00:12:43.145224192Z"`},
	{logical("long", "local-timestamp-micros"), long(1), `"1970-01-01T00:00:00.000001"`},
	{logical("long", "date"), long(1), `1`},
	{price, "\x02\x02\x80", `-1.28`},
	{price, "\x02\x04\x00\x80", `1.28`},
	{price, "\x02\x02\x00", `0.00`},
	{price, "\x02\x06abc", `{"$bytes":"abc"}`},
	{fixedOfSize + `3,"logicalType":"decimal","precision":6}`, "\xff\xff\xfe", `-2`},
	{fixedOfSize + `1,"logicalType":"decimal","precision":3}`, "a", `"a"`},
	{fixedOfSize + `16,"logicalType":"uuid"}`, "0123456789:;<=>?", `"30313233-3435-3637-3839-3a3b3c3d3e3f"`},
	{
		fixedOfSize + `12,"logicalType":"duration"}`, "\x01\x00\x00\x00\x02\x00\x00\x00\x03\x00\x00\x00",
		`{"months":1,"days":2,"milliseconds":3}`,
	},
}

func TestPayloadsConvertToJSONAndBack(t *testing.T) {
	for _, c := range conversions {
		s := mustParse(t, c.schema)
		if got, err := s.Decode([]byte(c.payload)); err != nil || string(got) != c.json {
			t.Errorf("%s: got %s, %v; want %s", c.schema, got, err, c.json)
		}
		if got, err := s.Encode([]byte(c.json), ""); err != nil || string(got) != c.payload {
			t.Errorf("%s: got %q, %v; want %q", c.json, got, err, c.payload)
		}
	}
}

func TestDecodeJoinsBlocks(t *testing.T) {
	if got, err := mustParse(t, array(`"int"`)).Decode([]byte{3, 4, 2, 4, 2, 6, 0}); string(got) != "[1,2,3]" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestEncodeAcceptsOtherSpellings(t *testing.T) {
	events := "[" + record("x.A", `a "int"`) + "," + record("x.B", `b "int"`) + "]"
	for _, c := range [][3]string{
		{`["null","string"]`, " {\"string\": \"a\"}\r\n", "\x02\x02a"},
		{`["float","int","long"]`, `9007199254740993`, "\x04" + long(9007199254740993)},
		{`["bytes","string"]`, `"é"`, "\x02\x04é"},
		{events, `{"b":1}`, "\x02\x02"},
		{events, `{"B":{"b":1}}`, "\x02\x02"},
		{optionalMap, `{"map":1}`, "\x02\x02\x06map\x02\x00"},
		{`"int"`, `1.0e2`, long(100)},
		{price, `"0.5"`, "\x02\x02\x32"},
		{price, `{"bytes":"5"}`, "\x02\x025"},
		{price, `{"bytes":"1.00"}`, "\x02\x02d"},
		{price, `"\u0004\u00d2"`, "\x02\x04\x04\xd2"},
		{wideDecimal, `"12.50"`, "\x04\xe2"},
		{logical("long", "timestamp-millis"), `"1970-01-01 01:00:01+01"`, long(1000)},
		{logical("long", "local-timestamp-millis"), `"1970-01-01 00:01"`, long(60_000)},
		{logical("int", "date"), `"3.1.1970"`, long(2)},
		{logical("int", "time-millis"), `"12:01 am"`, long(60_000)},
		{logical("long", "timestamp-millis"), `"1970-01-01T01:00:01+01:00"`, long(1000)},
		{record("R", "a "+price+`,"default":"1"`, `b "int"`), `{"b":1}`, "\x02\x021\x02"},
	} {
		if got, err := mustParse(t, c[0]).Encode([]byte(c[1]), ""); err != nil || string(got) != c[2] {
			t.Errorf("%s: got %q, %v; want %q", c[1], got, err, c[2])
		}
	}
}

func TestEncodeNamesTheFieldAndTheCause(t *testing.T) {
	order := record("Order", `lines ["null",`+array(record("Line", `n "int"`))+"]")
	ambiguous := record("A", `x ["A",`+record("B", `x ["A","B"]`)+"]")
	for _, c := range [][3]string{
		{order, `{"lines":[{"n":1},{"n":"1"}]}`, `Order.lines[1].n: expected int, got "1"`},
		{order, `{"lines":[{"n":1,"m":1}]}`, `Order.lines[0]: the record Line has no field "m"`},
		{order, `{"lines":[{"n":2147483648}]}`, "out of range"},
		{order, `{"lines":null,"lines":[]}`, "Order.lines: the field is given twice"},
		{order, `{}`, "Order.lines: the field is missing"},
		{order, `{} {}`, "invalid JSON"},
		{optionalMap, `{"k":1.5}`, `["k"]: expected int`},
		{`["int","string"]`, `true`, "expected union [int, string], got true"},
		{`"float"`, `1e39`, "out of range"},
		{`"bytes"`, `"€"`, "'€'"},
		{fixedOfSize + "2}", `"a"`, "expected 2 bytes"},
		{price, `1.234`, "2 after it"},
		{wideDecimal, `"09"`, "where it means 123.45"},
		{logical("int", "date"), `"2026-12-24 10:30"`, "more precise"},
		{logical("int", "date"), `"01/02/2026"`, "ambiguous"},
		{logical("long", "local-timestamp-millis"), `"2026-12-24T10:30:00Z"`, "no zone"},
		{price, `1e999999`, "2 digits before"},
		{logical("int", "time-millis"), `"00:00:00.0001"`, "more precise than 1ms"},
		{logical("long", "timestamp-nanos"), `"9999-01-01T00:00:00Z"`, "out of range"},
		{ambiguous, strings.Repeat(`{"x":`, 60) + "1" + strings.Repeat("}", 60), "limit exceeded"},
	} {
		_, err := mustParse(t, c[0]).Encode([]byte(c[1]), "")
		wantError(t, err, c[2])
	}
}

func TestInvalidPayloadsAreRefused(t *testing.T) {
	for _, c := range [][3]string{
		{record("R", `a "string"`), long(1 << 60), "R.a: the payload ends"},
		{`"string"`, long(-1), "negative"},
		{`"string"`, "\x02\xff", "UTF-8"},
		{`"int"`, "\x00\x00", "after 1 of the payload's 2 bytes"},
		{`"int"`, long(1 << 31), "out of range"},
		{`"long"`, strings.Repeat("\xff", 11), "64 bits"},
		{`"boolean"`, "\x02", "not a boolean"},
		{optionalMap, long(2), "no index 2"},
		{array(`"int"`), "\x01\x04\x00\x00", "declares a size of 2"},
		{array(`"int"`), long(math.MinInt64) + "\x00\x00", "invalid count"},
		{array(`"null"`), long(math.MaxInt64) + "\x00", "limit exceeded"},
		{array(record("Empty")), strings.Repeat(long(1000), 1000) + "\x00", "limit exceeded"},
		{doubling(60, ""), long(60), "limit exceeded"},
		{record("R", `a "R"`), "", "levels deep"},
		{record("R", `a ["null","R"]`), strings.Repeat("\x02", 100_000), "levels deep"},
	} {
		s := mustParse(t, c[0])
		_, err := s.Decode([]byte(c[1]))
		wantError(t, err, c[2])
		wantError(t, s.Validate([]byte(c[1])), c[2])
	}
}

func TestLongNamesCannotInflateTheJSON(t *testing.T) {
	s := mustParse(t, array(record("R", strings.Repeat("n", 800)+` "null"`)))
	_, err := s.Decode([]byte(strings.Repeat(long(10), 3000) + "\x00"))
	wantError(t, err, "far larger than its payload")
}

func TestValidateDoesNotAllocate(t *testing.T) {
	for _, c := range conversions {
		s, payload := mustParse(t, c.schema), []byte(c.payload)
		var err error
		if count := testing.AllocsPerRun(10, func() { err = s.Validate(payload) }); count > 0 || err != nil {
			t.Errorf("%s: %v allocations, %v", c.schema, count, err)
		}
	}
}

// FuzzCodec uses its input both as a payload and as JSON.
func FuzzCodec(f *testing.F) {
	for _, c := range conversions {
		f.Add(c.schema, []byte(c.payload))
		f.Add(c.schema, []byte(c.json))
	}
	f.Fuzz(func(t *testing.T, definition string, input []byte) {
		s, err := Parse(sourceOf(definition), schema.MaxLimits)
		if err != nil {
			return
		}
		if payload, err := s.Encode(input, ""); err == nil {
			input = payload
		}
		text, err := s.Decode(input)
		if err != nil {
			return
		}
		payload, err := s.Encode(text, "")
		if err != nil || !json.Valid(text) || s.Validate(input) != nil {
			t.Fatalf("%x decodes to %s: %v", input, text, err)
		}
		if text, err = s.Decode(payload); err != nil {
			t.Fatal(err)
		}
		if again, err := s.Encode(text, ""); err != nil || !bytes.Equal(again, payload) {
			t.Errorf("%x became %x, %v", payload, again, err)
		}
	})
}

func TestADecimalInAvroJSONIsBytes(t *testing.T) {
	if got, err := mustParse(t, wideDecimal).(*parsed).EncodeAvroJSON([]byte(`"09"`)); err != nil || string(got) != "09" {
		t.Errorf("got %q, %v", got, err)
	}
}
