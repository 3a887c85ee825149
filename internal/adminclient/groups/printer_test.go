package groups

import (
	"io"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/show"
)

var piped = show.NewPrinter(io.Discard, false, false)

type terminal struct{ io.Writer }

func (terminal) Columns() int { return 0 }

func TestOnlyATerminalMarksALagWithoutRecords(t *testing.T) {
	var text strings.Builder
	for want, out := range map[string]io.Writer{"LAG 2": &text, "LAG 2 (no records)": terminal{&text}} {
		text.Reset()
		p := show.NewPrinter(out, false, false)
		table := p.Table("LAG")
		table.Row(markedLag(p, new(int64(2)), true))
		if err := table.End(); err != nil || strings.Join(strings.Fields(text.String()), " ") != want {
			t.Errorf("got %q and %v, want %q", &text, err, want)
		}
	}
}

func TestLowerBoundsKeepTheFieldsOfAPipedList(t *testing.T) {
	var table, notes strings.Builder
	s := &ops.Session{Printer: show.NewPrinter(&table, false, false), Notes: &notes}
	group := &Group{Name: "billing", Type: "consumer", State: "Stable", Positions: []*Position{{}}}
	group.Lag, group.LagAtLeast, group.TimeLag, group.TimeLagAtLeast = new(int64(7)), true, new(5.0), true
	if err := printList(s, []*Group{group}); err != nil {
		t.Fatal(err)
	}
	_, row, _ := strings.Cut(table.String(), "\n")
	if fields := strings.Fields(row); len(fields) != 8 || fields[5] != "7" {
		t.Errorf("got the row %q, want eight fields with the lag as the sixth", row)
	}
	if !strings.Contains(notes.String(), "billing may be further behind") {
		t.Errorf("got the notes %q, which take the lag for exact", &notes)
	}
}
