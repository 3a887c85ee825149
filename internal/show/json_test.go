package show

import (
	"bytes"
	"encoding/json"
	"maps"
	"strings"
	"testing"
)

// A JSON string means exactly the text, and nothing in it drives a terminal.
func TestJSONStringsAreSafeAndExact(t *testing.T) {
	for text, want := range map[string]string{
		"größe 尺寸 👩‍🚀 <&>":      `"größe 尺寸 👩‍🚀 <&>"`,
		"a\"b\\c\n\t\r":         `"a\"b\\c\n\t\r"`,
		"\x1b[2J\x00\x7f\u009b": `"\u001b[2J\u0000\u007f\u009b"`,
		"\u202egpj\U000e0001":   `"\u202egpj\udb40\udc01"`,
	} {
		got := string(AppendJSON(nil, text))
		if got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
		var back string
		if err := json.Unmarshal([]byte(got), &back); err != nil || back != text {
			t.Errorf("%s means %q with error %v, want %q", got, back, err, text)
		}
	}
}

// A document means exactly the value, and nothing in it drives a terminal.
func TestValuesAreSafeAndExact(t *testing.T) {
	want := map[string]string{"grö\u009b31mße": "a\x7f\x1b[2J\u202e \U000e0001 <👩‍🚀>"}
	var out bytes.Buffer
	if err := NewPrinter(&out, true, false).Value(want); err != nil {
		t.Fatal(err)
	}
	if strings.ContainsFunc(out.String(), func(r rune) bool { return r != '\n' && isControl(r) }) {
		t.Errorf("got %q", out.String())
	}
	var back map[string]string
	if err := json.Unmarshal(out.Bytes(), &back); err != nil || !maps.Equal(back, want) {
		t.Errorf("%s means %q with error %v, want %q", out.String(), back, err, want)
	}
}
