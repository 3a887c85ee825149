package tables

import (
	"fmt"
	"maps"
	"math"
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
	Failures          []struct{ Scenario, System string }
	Interrupted       bool
	WarmUps           []warmUp `json:"warm_ups"`
}

type warmUp struct {
	System  string
	Load    string
	Seconds float64
	Settled bool
}

type measurement struct {
	Scenario, Figure, Unit string
	HigherIsBetter         bool `json:"more_is_better"`
	Runs                   map[string][]float64
	Ratios                 map[string]ratio
}

type ratio struct{ Median, Low, High float64 }

// rank says how Chronik compares with another system in a measurement.
type rank int

const (
	unranked rank = iota // The table has all its rows.
	ahead
	level
	behind
)

// levelWithin is the difference of the medians below which neither system is ahead.
const levelWithin = 0.05

// rank is ahead or behind only if all rounds agree.
func (m measurement) rank(system string) rank {
	r, found := m.Ratios[system]
	switch {
	case !found || math.Abs(r.Median-1) < levelWithin || r.Low <= 1 && r.High >= 1:
		return level
	case (r.Median > 1) == m.HigherIsBetter:
		return ahead
	}
	return behind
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
	b.WriteString(r.describeWarmUp())
	if r.Interrupted {
		b.WriteString("- The run ended early, so scenarios or rounds are missing.\n")
	}
	for _, f := range r.Failures {
		fmt.Fprintf(&b, "- `%s` failed in `%s`; only its completed rounds count.\n", f.System, f.Scenario)
	}
	for _, measured := range r.Rows {
		if measured.Figure != "records lost or refused" {
			continue
		}
		for _, system := range slices.Sorted(maps.Keys(measured.Runs)) {
			if most := slices.Max(measured.Runs[system]); most > 0 {
				fmt.Fprintf(&b, "- In `%s`, `%s` refused or did not deliver in time up to %.0f records of a round.\n",
					measured.Scenario, system, most)
			}
		}
	}
	return b.String()
}

func (r *results) describeWarmUp() string {
	var seconds float64
	var unsettled []string
	for _, w := range r.WarmUps {
		if w.System != "kafka" {
			continue
		}
		if seconds += w.Seconds; !w.Settled {
			unsettled = append(unsettled, "`"+w.Load+"`")
		}
	}
	if seconds == 0 {
		return ""
	}
	text := fmt.Sprintf("- Kafka repeated each load until its JIT compilers rested, for %.0f s in all.", seconds)
	if len(unsettled) > 0 {
		text += " It was not fully warm in " + strings.Join(unsettled, ", ") + "."
	}
	return text + "\n"
}

// renderAlone returns a table of Chronik's figures as Markdown.
func (r *results) renderAlone(rows []row) string {
	var b strings.Builder
	b.WriteString("| measure | Chronik |\n| --- | --- |\n")
	for _, row := range rows {
		fmt.Fprintf(&b, "| %s | %s |\n", row.label, r.median(r.find(row), "chronik"))
	}
	return r.withLegend(b.String())
}

// render returns a table as Markdown.
func (r *results) render(t table) string {
	lines := [][]string{{"measure", "Chronik", t.title, "ratio"}, slices.Repeat([]string{"---"}, 4)}
	for _, row := range t.rows {
		if m := r.find(row); t.only == unranked || t.only == m.rank(t.system) {
			lines = append(lines, []string{row.label, r.median(m, "chronik"), r.median(m, t.system), m.ratio(t.system)})
		}
	}
	var b strings.Builder
	for _, cells := range lines {
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
	}
	return r.withLegend(b.String())
}

func (r *results) find(wanted row) measurement {
	for _, m := range r.Rows {
		if m.Scenario == wanted.scenario && m.Figure == wanted.figure {
			return m
		}
	}
	return measurement{}
}

// fewerRounds marks a figure that lacks rounds.
const fewerRounds = `\*`

// withLegend explains fewerRounds below a table that uses it.
func (r *results) withLegend(table string) string {
	if !strings.Contains(table, fewerRounds) {
		return table
	}
	return fmt.Sprintf("%s\n%s Fewer than %d rounds.\n", table, fewerRounds, r.Rounds)
}

// median also says if rounds are missing.
func (r *results) median(m measurement, system string) string {
	text := m.median(system)
	if runs := len(m.Runs[system]); runs > 0 && runs < r.Rounds {
		text += fewerRounds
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
