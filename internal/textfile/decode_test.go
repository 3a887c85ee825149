package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"golang.org/x/text/encoding/unicode"
)

func inUTF16(text string, order unicode.Endianness, mark unicode.BOMPolicy) string {
	encoded, _ := unicode.UTF16(order, mark).NewEncoder().String(text)
	return encoded
}

func TestAMarkSelectsTheEncoding(t *testing.T) {
	text := strings.Repeat("größe 😀 \ufffd\r\n", 1000)
	for name, saved := range map[string]string{
		"no mark": text, "UTF-8": Mark + text,
		"UTF-16LE": inUTF16(text, unicode.LittleEndian, unicode.UseBOM),
		"UTF-16BE": inUTF16(text, unicode.BigEndian, unicode.UseBOM),
	} {
		if got, err := DecodeUTF8([]byte(saved)); err != nil || string(got) != text {
			t.Errorf("%s: got %.40q, %v", name, got, err)
		}
		if got, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(saved)))); err != nil || string(got) != text {
			t.Errorf("%s, byte by byte: got %.40q, %v", name, got, err)
		}
	}
}

func TestWhatIsNoTextIsRefusedWithItsCause(t *testing.T) {
	for saved, want := range map[string]string{
		inUTF16("a=1", unicode.LittleEndian, unicode.IgnoreBOM): "without a byte order mark",
		inUTF16("a=1", unicode.BigEndian, unicode.IgnoreBOM):    "without a byte order mark",

		"\xff\xfe\x00\x00a\x00\x00\x00": "zero bytes", // UTF-32
		"\xff\xfea\x00b":                "cut off",
		"\xff\xfe\x3d\xd8a\x00":         "damaged",
		"\xfe\xff\xff\xfd\xde\x00":      "damaged",
		"a\ngr\xf6\n":                   "line 2 is not UTF-8",
		Mark + "\xf6":                   "line 1 is not UTF-8",
	} {
		if got, err := DecodeUTF8([]byte(saved)); got != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %q, %v, want %q", saved, got, err, want)
		}
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(into []byte) (int, error) { return f(into) }

func TestAShortLineIsNotHeldBack(t *testing.T) {
	more := readerFunc(func([]byte) (int, error) {
		t.Error("the reader waits for a second line")
		return 0, io.EOF
	})
	for _, line := range []string{"\n", "a\n"} {
		if n, err := NewReader(io.MultiReader(strings.NewReader(line), more)).Read(make([]byte, 9)); n != len(line) {
			t.Errorf("%q: got %d bytes, %v", line, n, err)
		}
	}
}

func FuzzNoByteIsReplaced(f *testing.F) {
	for _, data := range []string{"", "\xff", "\xef\xbb", "\xff\x00\n\xfe", Mark + "\xf6\x00", "\xff\xfea\x00", "\xfe\xff\xd8\x00"} {
		f.Add([]byte(data))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		text, err := io.ReadAll(NewReader(bytes.NewReader(data)))
		got, want := string(text), strings.TrimPrefix(string(data), Mark)
		if start := want[:min(2, len(want))]; replacements[start] != "" && len(want) == len(data) {
			if errors.Is(err, errDamaged) {
				return
			}
			got = start + inUTF16(got, start == "\xff\xfe", unicode.IgnoreBOM)
		}
		if err != nil || got != want {
			t.Errorf("%q: got %q, %v", data, text, err)
		}
	})
}
