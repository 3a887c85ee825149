//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// spread is the median and the range of several rounds.
type spread struct {
	Median float64 `json:"median"`
	Low    float64 `json:"low"`
	High   float64 `json:"high"`
}

// spreadOf requires at least one value.
func spreadOf(values []float64) spread {
	return spread{stats.Median(values), slices.Min(values), slices.Max(values)}
}

func (s spread) String() string {
	if s.Low == s.High {
		return stats.Digits(s.Median)
	}
	return fmt.Sprintf("%s (%s to %s)", stats.Digits(s.Median), stats.Digits(s.Low), stats.Digits(s.High))
}

// ratio is Chronik's figure as a multiple of another system's in the same round.
type ratio struct {
	spread
	limit float64 // beyond it the short form fails
}

// row is one figure of all systems.
type row struct {
	Scenario       string               `json:"scenario"`
	About          string               `json:"about"`
	Figure         string               `json:"figure"`
	Unit           string               `json:"unit"`
	HigherIsBetter bool                 `json:"more_is_better"`
	Runs           map[string][]float64 `json:"runs"`
	Ratios         map[string]ratio     `json:"ratios"`
}

// failure says why a system has no figures of a scenario, or not of all rounds.
type failure struct {
	Scenario string `json:"scenario"`
	System   string `json:"system"`
	Why      string `json:"why"`
}

// rowsOf makes the rows of a scenario out of the figures of its runs.
func rowsOf(sc *scenario, runs map[string][]figures) []row {
	var rows []row
	for _, l := range sc.metrics {
		r := row{
			Scenario: sc.name, About: sc.about, Figure: l.figure, Unit: l.unit, HigherIsBetter: l.higherIsBetter,
			Runs: map[string][]float64{}, Ratios: map[string]ratio{},
		}
		for name, all := range runs {
			for _, run := range all {
				if value, measured := run[l.figure]; measured && isFinite(value) {
					r.Runs[name] = append(r.Runs[name], value)
				}
			}
		}
		own := r.Runs[chronikName]
		for name, values := range r.Runs {
			var ratios []float64
			for i := range min(len(own), len(values)) {
				if values[i] > 0 {
					ratios = append(ratios, own[i]/values[i])
				}
			}
			if name == chronikName || len(ratios) == 0 {
				continue
			}
			r.Ratios[name] = ratio{spreadOf(ratios), l.limits[name]}
		}
		rows = append(rows, r)
	}
	return rows
}

// isFinite is false for the result of a division by zero, which JSON cannot hold.
func isFinite(value float64) bool { return !math.IsNaN(value) && !math.IsInf(value, 0) }

// within reports whether value meets bound.
func (r *row) within(value, bound float64) bool {
	if r.HigherIsBetter {
		return value >= bound
	}
	return value <= bound
}

// regressions are the ratios that are beyond what a noisy machine explains.
func regressions(rows []row) []string {
	var all []string
	for i := range rows {
		r := &rows[i]
		for name, ratio := range r.Ratios {
			if ratio.limit != 0 && !r.within(ratio.Median, ratio.limit) {
				all = append(all, fmt.Sprintf("%s: %s is %s times that of %s, the bound is %g",
					r.Scenario, r.Figure, stats.Digits(ratio.Median), name, ratio.limit))
			}
		}
	}
	return all
}

// tolerance is the share by which a figure may be worse than that of the build of -before.
const tolerance = 0.05

// printWorseThanBefore lists the rows that are beyond the tolerance in every round.
func printWorseThanBefore(w io.Writer, rows []row) {
	for i := range rows {
		if r := &rows[i]; r.isWorseThanBefore() {
			fmt.Fprintf(w, "\n%s: %s is worse than before in every round: %s against %s\n",
				r.Scenario, r.Figure, spreadOf(r.Runs[chronikName]), spreadOf(r.Runs[beforeName]))
		}
	}
}

// isWorseThanBefore compares the figures and not their ratios, because a figure of 0 has no ratio.
func (r *row) isWorseThanBefore() bool {
	own, before, factor := r.Runs[chronikName], r.Runs[beforeName], 1+tolerance
	if r.HigherIsBetter {
		factor = 1 - tolerance
	}
	rounds := min(len(own), len(before))
	for i := range rounds {
		if r.within(own[i], before[i]*factor) {
			return false
		}
	}
	return rounds > 0
}

// printTable writes all rows, as Markdown.
func printTable(w io.Writer, rows []row, systems []string) {
	fmt.Fprint(w, "\n| scenario | figure |")
	for _, name := range systems {
		fmt.Fprintf(w, " %s |", name)
	}
	fmt.Fprintf(w, "\n|%s\n", strings.Repeat(" --- |", len(systems)+2))
	for i := range rows {
		r := &rows[i]
		fmt.Fprintf(w, "| %s | %s |", r.Scenario, strings.TrimSuffix(r.Figure+", "+r.Unit, ", "))
		for _, name := range systems {
			fmt.Fprintf(w, " %s |", r.cell(name))
		}
		fmt.Fprintln(w)
	}
}

// printFailures writes one line for each failure.
func printFailures(w io.Writer, failures []failure) {
	for _, f := range failures {
		why, _, _ := strings.Cut(f.Why, "\n")
		fmt.Fprintf(w, "\n%s: %s failed: %s\n", f.Scenario, f.System, why)
	}
}

// cell formats the median of a system, and Chronik's ratio to it.
func (r *row) cell(name string) string {
	values := r.Runs[name]
	if len(values) == 0 {
		return ""
	}
	if name == chronikName {
		return fmt.Sprintf("**%s**", spreadOf(values))
	}
	median := stats.Digits(stats.Median(values))
	if ratio, ok := r.Ratios[name]; ok {
		return fmt.Sprintf("%s: x %s", median, ratio)
	}
	return median
}

// result is the JSON output of the harness.
type result struct {
	Command  string            `json:"command"`
	Date     string            `json:"date"`
	Machine  map[string]string `json:"machine"`
	Versions map[string]string `json:"versions"`
	Rounds   int               `json:"rounds"`
	Seconds  float64           `json:"seconds_per_run"`
	Rows     []row             `json:"rows"`
	Goals    []goalResult      `json:"goals"`
	Actors   []kindUsage       `json:"actors,omitempty"`
	WarmUps  []warmUpRecord    `json:"warm_ups,omitempty"`
	// ScenarioSeconds is how long each scenario took with all its systems and rounds.
	ScenarioSeconds map[string]float64 `json:"seconds_per_scenario"`
	Failures        []failure          `json:"failures,omitempty"`
	// Interrupted says that the run ended before all scenarios were measured.
	Interrupted bool `json:"interrupted,omitempty"`
}

// write writes indented JSON to the file, or one line of JSON to standard output if file is empty.
func (r *result) write(file string) error {
	if file == "" {
		return stats.Print(r)
	}
	text, err := json.MarshalIndent(r, "", " ")
	if err != nil {
		return err
	}
	// A run that is killed meanwhile keeps its earlier results.
	if err := os.WriteFile(file+".new", append(text, '\n'), 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
