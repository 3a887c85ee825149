package show

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// Text of others cannot drive a terminal, and harmless text is left alone.
func TestTextCannotDriveATerminal(t *testing.T) {
	for text, want := range map[string]string{
		"orders-3":              "orders-3",
		"größe 尺寸 👩‍🚀":          "größe 尺寸 👩‍🚀",
		`C:\new`:                `C:\new`,
		"\x1b]0;title\a\x1b[2J": `\x1b]0;title\a\x1b[2J`,
		"a\r\nb\tc":             `a\r\nb\tc`,
		"\u202egpj.exe":         `\u202egpj.exe`,
		"\xff\xfe":              `\xff\xfe`,
		"\u009b31mred":          `\u009b31mred`,
		"line\u2028separator":   `line\u2028separator`,
	} {
		if got := Text(text); got != want {
			t.Errorf("Text(%q): got %q, want %q", text, got, want)
		}
	}
	if got, want := Lines("a\n\tb\x1b"), "a\n\tb\\x1b"; got != want {
		t.Errorf("Lines: got %q, want %q", got, want)
	}
}

// Sizes, numbers and times read as people write them.
func TestUnits(t *testing.T) {
	for got, want := range map[string]string{
		Bytes(0): "0 B", Bytes(1023): "1023 B", Bytes(1536): "1.5 KiB", Bytes(1 << 40): "1.0 TiB",
		Bytes(1<<20 - 1): "1.0 MiB", Bytes(1<<63 - 1): "8.0 EiB",
		Count(0): "0", Count(999): "999", Count(1000): "1 000", Count(-1234567): "-1 234 567", Count(-123): "-123",
		Time(90 * time.Second): "1m 30s", Time(1234 * time.Millisecond): "1.2s", Time(50 * time.Hour): "2d 2h",
		Time(1500 * time.Microsecond): "1.5ms", Time(-time.Hour): "-1h 0m", Time(-1 << 63): "-53375d 23h",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Columns line up whatever script they are in, and a table fits its terminal.
func TestTablesLineUpAndFit(t *testing.T) {
	var out bytes.Buffer
	printer := NewPrinter(&out, false, true)
	fill := func() string {
		out.Reset()
		table := printer.Table("TOPIC", "RECORDS", "NOTE")
		table.Row("尺寸", 5, "x")
		table.Row("orders\n"+strings.Repeat("y", 30), int64(1200), Right("1.5 MiB"))
		if err := table.End(); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	long := `orders\n` + strings.Repeat("y", 30)
	want := "TOPIC" + strings.Repeat(" ", len(long)-5) + "  RECORDS  NOTE\n" +
		"尺寸" + strings.Repeat(" ", len(long)-4) + "        5  x\n" + long + "     1200  1.5 MiB\n"
	if got := fill(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	printer.width = func() int { return 40 }
	for line := range strings.Lines(fill()) {
		if got := Width(strings.TrimSpace(line)); got > 40 {
			t.Errorf("%q takes %d columns, want at most 40", line, got)
		}
	}
}

// A line of progress says what is done, how fast, and how long it still takes.
func TestProgressTellsWhatIsLeft(t *testing.T) {
	p := Progress{what: "imported", total: 3 << 20, unit: Bytes}
	p.Add(1 << 20)
	if got, want := p.line(2*time.Second), "imported 1.0 MiB of 3.0 MiB, 512.0 KiB/s, 4s left"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
