package protobuf

import (
	"errors"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/chronik-go/chronik/internal/schema"
)

var orders = []string{
	`{"customer_name":"<é>","id":"9007199254740993","lines":{"a":{"counts":[-1,2]},"b":{"counts":[]}}}`,
	`{"customer_name":"","id":"0","lines":{},"state":"NEW","time":"2020-01-02T03:04:05Z","card":"AP8="}`,
	`{"customer_name":"","id":"0","lines":{},"state":7,"detail":{"@type":"x/shop.Order.Line","counts":[1]}}`,
	`{"customer_name":"","id":"0","lines":{},"detail":{"@type":"x/not.Imported","value":"CAE="}}`,
}

func mustEncode(t testing.TB, s *Schema, text, message string) []byte {
	t.Helper()
	payload, err := s.Encode([]byte(text), message)
	if err == nil {
		err = s.Validate(payload)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return payload
}

func mustDecode(t testing.TB, s *Schema, payload []byte) string {
	t.Helper()
	text, err := s.Decode(payload)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestJSONRoundTrip(t *testing.T) {
	for name, values := range map[string][]string{
		"proto3":  orders,
		"proto2":  {`{"query":"q","Result":[{"url":"u"}],"ranks":{},"[io.confluent.example.extra]":{}}`},
		"edition": {`{"id":0,"cause":{"id":1,"codes":[],"labels":{}},"codes":[1],"labels":{}}`},
	} {
		s := mustParse(t, example(t, name))
		for _, value := range values {
			wantText(t, mustDecode(t, s, mustEncode(t, s, value+"\r\n", "")), value)
		}
	}
	s := mustParse(t, example(t, "proto3"))
	wantText(t, string(mustEncode(t, s, orders[3], "")), "\x00\x32\x14\x0a\x0ex/not.Imported\x12\x02\x08\x01")
}

func TestMessageIndexes(t *testing.T) {
	s := mustParse(t, proto3+`package p; message First { int32 n = 1; }
		message M { message A {} map<int32, A> m = 1; message B { bytes b = 2; } message C { int32 n = 1; } }`)
	checkForms(t, s)
	for name, want := range map[string]string{
		"": "\x00", "M": "\x02\x02", "p.M.A": "\x04\x02\x00", ".p.M.B": "\x04\x02\x02",
	} {
		wantText(t, string(mustEncode(t, s, "{}", name)), want)
	}
	for payload, want := range map[string]string{
		"\x02\x00":             "p.First",
		"\x04\x02\x02":         "p.M.B",
		"\x04\x02\x04":         "p.M.C",
		"\x04\x02\x04\x08\x01": "p.M.C",
		"\x04\x02\x04\x12\x00": "p.M.B", // Go's serializer has counted the map entry: the data does not fit C.
		"\x04\x02\x06":         "p.M.C", // The same, and the text has no such message.
	} {
		if got, err := s.MessageName([]byte(payload)); got != want {
			t.Errorf("%q: got %q and %v, want %s", payload, got, err, want)
		}
	}
	wantText(t, mustDecode(t, s, []byte("\x08\x07")), `{"n":7}`)
	wantError(t, s.Validate([]byte("\x08\x07")), "message indexes")
	_, err := s.Encode([]byte("{}"), "M.MEntry")
	wantError(t, err, "no message")
}

func TestInvalidValues(t *testing.T) {
	s := mustParse(t, `message M { required int32 id = 1; repeated M more = 2; }`)
	for payload, want := range map[string]string{
		"":                             "message indexes",
		"\x02\x01":                     "message indexes",
		"\x02\x02":                     "select no message",
		"\x00":                         "required field M.id",
		"\x00\x08":                     "not a value of M",
		"\x00\x0a\x00":                 "M.id has the wire type 2",
		"\x00\x08\x01\x12\x02\x18\x01": "no field with the number 3",
	} {
		wantError(t, s.Validate([]byte(payload)), want)
		_, err := s.Decode([]byte(payload))
		wantError(t, err, want)
	}
	for text, want := range map[string]string{`{}`: "M.id", `{"id":1,"typo":2}`: "typo", `{"id":1}x`: "JSON"} {
		_, err := s.Encode([]byte(text), "")
		wantError(t, err, want)
	}
}

func TestValueLimits(t *testing.T) {
	long := strings.Repeat("x", 1000)
	s := mustParse(t, proto3+"message M { repeated M m = 1; int32 "+long+" = 2; }")
	var data []byte
	for depth := 1; depth <= maxValueDepth+1; depth++ {
		if err := s.Validate(append([]byte{0}, data...)); (err != nil) != (depth > maxValueDepth) {
			t.Fatalf("depth %d: got %v", depth, err)
		}
		data = protowire.AppendBytes([]byte{0x0a}, data)
	}
	if text := mustDecode(t, s, []byte("\x00"+strings.Repeat("\x0a\x00", 2000))); len(text) > 10_000 {
		t.Errorf("default values made %d bytes of JSON", len(text))
	}
	_, err := s.Decode([]byte("\x00" + strings.Repeat("\x0a\x02\x10\x01", 2000)))
	if !errors.Is(err, schema.ErrLimit) {
		t.Errorf("got %v, want ErrLimit", err)
	}
}

func FuzzDecode(f *testing.F) {
	s := mustParse(f, example(f, "proto3"))
	for _, order := range orders {
		f.Add(mustEncode(f, s, order, ""))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		if text, err := s.Decode(payload); err == nil {
			name, _ := s.MessageName(payload) // A payload without indexes holds the first message.
			wantText(t, mustDecode(t, s, mustEncode(t, s, string(text), name)), string(text))
		}
	})
}

func BenchmarkValidate(b *testing.B) {
	s := mustParse(b, example(b, "proto3"))
	payload := mustEncode(b, s, orders[0], "")
	b.ReportAllocs()
	for b.Loop() {
		if err := s.Validate(payload); err != nil {
			b.Fatal(err)
		}
	}
}
