package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// contextFigures are shown beside the goals of the write path, although they have none.
var contextFigures = []string{
	diskBytes, "share sorted", "median disk use per live byte", "time measured", "records stored", "batch size",
}

// renderWritePath returns the description of the run, and a table of its goals and contextFigures.
func (r *results) renderWritePath() string {
	if len(r.Rows) == 0 {
		return "Not measured.\n"
	}
	var b strings.Builder
	b.WriteString(r.describe())
	b.WriteString("\n| scenario | measure | Chronik | compared with | ratio | goal |\n")
	b.WriteString("| --- | --- | --- | --- | --- | --- |\n")
	for _, m := range r.Rows {
		line := func(system, goal string) {
			if system == "" && len(m.Runs["kafka"]) > 0 {
				system = "kafka"
			}
			other := ""
			if system != "" {
				other = system + ": " + m.median(system)
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s | %s |\n", m.Scenario, m.Figure, m.median("chronik"), other,
				m.ratio(system), goal)
		}
		hasGoal := false
		for _, g := range r.Goals {
			if g.Scenario == m.Scenario && g.Figure == m.Figure {
				line(g.System, g.String())
				hasGoal = true
			}
		}
		if !hasGoal && slices.Contains(contextFigures, m.Figure) {
			line("", "")
		}
	}
	return b.String()
}

// latest returns the later of the runs that compared a row with system. On the same day it is the write path's.
func (r *results) latest(one row, system string) *results {
	if w := r.writePath; w != nil && w.Date >= r.Date && len(w.find(one).Runs[system]) > 0 {
		return w
	}
	return r
}

func TestWritePathRunIsRenderedAndReplacesOlderRows(t *testing.T) {
	w := &results{
		Date: "2026-01-02",
		Rows: []measurement{
			{
				Scenario: "s", Figure: "f", Runs: map[string][]float64{"chronik": {4}, "floor": {2}},
				Ratios: map[string]ratio{"floor": {2, 2, 2}},
			},
			{Scenario: "s", Figure: "share sorted", Unit: "%", Runs: map[string][]float64{"chronik": {3}}},
			{Scenario: "s", Figure: "client CPU"},
		},
		Goals: []goal{{Scenario: "s", Figure: "f", System: "floor", Goal: 1, EveryRound: true}},
	}
	want := "| `s` | f | 4 | floor: 2 | 2 x | ≤ 1 x in every round, missed |\n| `s` | share sorted | 3 % |  |  |  |\n"
	if got := w.renderWritePath(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%swant at its end\n%s", got, want)
	}
	older, newer := &results{Date: "2026-01-01", writePath: w}, &results{Date: "2026-01-03", writePath: w}
	one := row{"", "s", "f"}
	if older.latest(one, "floor") != w || older.latest(one, "kafka") != older || newer.latest(one, "floor") != newer {
		t.Error("a row does not come from the later of the runs that measured it")
	}
}
