package pages

import (
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/console/search"
)

func TestJSONIsIndentedAndOtherwiseUnchanged(t *testing.T) {
	for _, test := range []struct {
		value, kind, start string
		cut                bool
	}{
		{`{"z":12345678901234567891,"a":1.10}`, "JSON", "{\n  \"z\": 12345678901234567891,\n  \"a\": 1.10\n}", false},
		{"\ufeff [1e400]\r\n", "JSON", "[\n  1e400\n]", false},
		{"[" + strings.Repeat("1,", 100_000) + "1]", "JSON", "[\n  1,\n  1,", true},
		{`["\"` + strings.Repeat("[", 9000) + `"]`, "JSON", "[\n  \"", false},
		{strings.Repeat("[", 9000) + strings.Repeat("]", 9000), "text", "[[[", false},
		{`{"a":`, "text", `{"a":`, false},
		{"[\"\xff\"]", "bytes", "00000000  5b 22 ff", false},
	} {
		got := inFull(search.Bytes{Data: []byte(test.value), Size: len(test.value)})
		if got.Kind != test.kind || got.Cut != test.cut || !strings.HasPrefix(got.Text, test.start) {
			t.Errorf("%.40q: got %s %.60q, cut: %t", test.value, got.Kind, got.Text, got.Cut)
		}
	}
}
