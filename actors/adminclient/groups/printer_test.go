package groups

import (
	"io"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/adminclient/show"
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
