package tables

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/tests/bench"
)

// results is the part of the JSON of tests/bench/peers that the tables use.
type results struct {
	Command, Date     string
	Machine, Versions map[string]string
	Rounds            int
	Seconds           float64 `json:"seconds_per_run"`
	Rows              []measurement
	Goals             []goal
	Failures          []struct{ Scenario, System string }
	Interrupted       bool

	writePath *results // the run of docs/internals/performance-write-path.json
}

type measurement struct {
	Scenario, Figure, Unit string
	Runs                   map[string][]float64
	Ratios                 map[string]ratio
}

type ratio struct{ Median, Low, High float64 }

// goal bounds the ratio to System, or Chronik's own figure if System is empty.
type goal struct {
	Scenario, Figure, System string
	Goal                     float64
	HigherIsBetter           bool `json:"more_is_better"`
	EveryRound               bool `json:"every_round"`
	Reached                  bool
}

// describe lists the machine, the versions and the command, and whatever went wrong in the run.
func (r *results) describe() string {
	var b strings.Builder
	m, v := r.Machine, r.Versions
	var memoryKiB float64
	_, _ = fmt.Sscan(m["memory"], &memoryKiB) // A missing value shows as 0.
	fmt.Fprintf(&b, "- Machine: %s CPUs (%s), %.0f GiB of memory, Linux %s.\n",
		m["cpus"], m["cpu"], memoryKiB/(1<<20), m["kernel"])
	fmt.Fprintf(&b, "- Versions: Chronik %s, %s; Kafka %s, %s%s.\n",
		v["chronik"], v["go"], v["kafka"], v["java"], strings.TrimSuffix("; "+v["nats"], "; "))
	fmt.Fprintf(&b, "- Run on %s, %d rounds of %g s: `%s`\n", r.Date, r.Rounds, r.Seconds, r.Command)
	if r.Interrupted {
		b.WriteString("- The run ended early, so scenarios or rounds are missing.\n")
	}
	for _, f := range r.Failures {
		fmt.Fprintf(&b, "- `%s` failed in `%s`; only its completed rounds count.\n", f.System, f.Scenario)
	}
	for _, one := range r.Rows {
		if one.Figure != "records lost or refused" {
			continue
		}
		for _, system := range slices.Sorted(maps.Keys(one.Runs)) {
			if most := slices.Max(one.Runs[system]); most > 0 {
				fmt.Fprintf(&b, "- In `%s`, `%s` refused or did not deliver in time up to %.0f records of a round.\n",
					one.Scenario, system, most)
			}
		}
	}
	return b.String()
}

// render returns a table as Markdown. Only docs/internals/performance.md shows ratios, and goals if a row has one.
func (r *results) render(t table) string {
	lines := [][]string{{"measure", "Chronik", t.title, "ratio", "goal"}, slices.Repeat([]string{"---"}, 5)}
	columns := 4
	for _, one := range t.rows {
		r := r.latest(one, t.system)
		m, goal := r.find(one), r.goal(one, t.system)
		if goal != "" {
			columns = 5
		}
		lines = append(lines, []string{one.label, r.median(m, "chronik"), r.median(m, t.system), m.ratio(t.system), goal})
	}
	if t.file != performance {
		columns = 3
	}
	var b strings.Builder
	for _, cells := range lines {
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells[:columns], " | "))
	}
	return b.String()
}

func (r *results) find(one row) measurement {
	for _, m := range r.Rows {
		if m.Scenario == one.scenario && m.Figure == one.figure {
			return m
		}
	}
	return measurement{}
}

// median also says if rounds are missing.
func (r *results) median(m measurement, system string) string {
	text := m.median(system)
	if runs := len(m.Runs[system]); runs > 0 && runs < r.Rounds {
		text += fmt.Sprintf(" (%d of %d rounds)", runs, r.Rounds)
	}
	return text
}

func (m measurement) median(system string) string {
	if len(m.Runs[system]) == 0 {
		return "not measured"
	}
	return strings.TrimSpace(bench.Digits(bench.Median(m.Runs[system])) + " " + m.Unit)
}

func (m measurement) ratio(system string) string {
	r, found := m.Ratios[system]
	if !found {
		return ""
	}
	if r.Low == r.High {
		return bench.Digits(r.Median) + " x"
	}
	return fmt.Sprintf("%s x (%s to %s)", bench.Digits(r.Median), bench.Digits(r.Low), bench.Digits(r.High))
}

func (r *results) goal(one row, system string) string {
	for _, g := range r.Goals {
		if g.Scenario == one.scenario && g.Figure == one.figure && (g.System == system || g.System == "") {
			return g.String()
		}
	}
	return ""
}

func (g goal) String() string {
	text := fmt.Sprint("≤ ", g.Goal)
	if g.HigherIsBetter {
		text = fmt.Sprint("≥ ", g.Goal)
	}
	if g.System != "" {
		text += " x"
	}
	if g.EveryRound {
		text += " in every round"
	}
	if !g.Reached {
		text += ", missed"
	}
	return text
}
