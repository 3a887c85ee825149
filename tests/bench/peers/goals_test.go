//go:build linux

package main

import (
	"math"
	"slices"
	"strings"
	"testing"
)

// Each goal is about a figure that some scenario reports, beside a system that takes part in it.
func TestGoalsAreAboutWhatIsMeasured(t *testing.T) {
	reports := func(name, figure string) *scenario {
		for i := range scenarios {
			sc := &scenarios[i]
			if sc.name == name && slices.ContainsFunc(sc.metrics, func(l metric) bool { return l.figure == figure }) {
				return sc
			}
		}
		return nil
	}
	for _, g := range goals {
		sc := reports(g.scenario, g.figure)
		switch {
		case sc == nil:
			t.Errorf("%s: nobody reports %s of %s", g.what, g.figure, g.scenario)
		case g.system != "" && !sc.includes(&system{name: g.system}):
			t.Errorf("%s: %s takes no part in %s", g.what, g.system, g.scenario)
		case g.baseline != "" && reports(g.baseline, g.figure) == nil:
			t.Errorf("%s: nobody reports %s of %s", g.what, g.figure, g.baseline)
		}
	}
}

func TestGoalsBesideTheLastReleaseAllowTheToleranceInTheRightDirection(t *testing.T) {
	for _, g := range goals {
		sc := scenarios[slices.IndexFunc(scenarios, func(sc scenario) bool { return sc.name == g.scenario })]
		want := 1 + tolerance
		if slices.ContainsFunc(sc.metrics, func(m metric) bool { return m.figure == g.figure && m.higherIsBetter }) {
			want = 1 - tolerance
		}
		if g.system == beforeName && g.bound != want {
			t.Errorf("%s: got the bound %g, want %g", g.what, g.bound, want)
		}
	}
}

// The three kinds of goals: beside another system, beside another scenario, and a figure as it is.
func TestGoalsAreEvaluated(t *testing.T) {
	goals := []goal{
		{"rate / Kafka's", "many", "rate", kafkaName, "", 2},
		{"cost / that of few", "many", "cost", "", "few", 3},
		{"cost", "many", "cost", "", "", 4},
		{"not measured", "others", "cost", "", "", 1},
	}
	runs := func(chronik, kafka float64) map[string][]float64 {
		return map[string][]float64{chronikName: {chronik}, kafkaName: {kafka}}
	}
	rows := []row{
		{Scenario: "many", Figure: "rate", HigherIsBetter: true, Runs: runs(30, 20),
			Ratios: map[string]ratio{kafkaName: {spread: spread{1.5, 1.5, 1.5}}}},
		{Scenario: "many", Figure: "cost", Runs: runs(4, 1)},
		{Scenario: "few", Figure: "cost", Runs: runs(2, 1)},
	}
	var text strings.Builder
	printGoals(&text, evaluateGoals(goals, rows), nil)
	for _, want := range []string{
		"| rate / Kafka's | 1.50 | ≥ 2 | missed |", "| cost / that of few | 2 | ≤ 3 | reached |",
		"| cost | 4 | ≤ 4 | reached |",
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("got %s, want %q in it", text.String(), want)
		}
	}
	if strings.Contains(text.String(), "not measured") {
		t.Errorf("got a goal of which nothing was measured: %s", text.String())
	}
	printGoals(&text, evaluateGoals(goals, rows), goals)
	if got := strings.Count(text.String(), "| not measured |\n"); got != 1 {
		t.Errorf("got %d wanted goals without a figure, want 1: %s", got, text.String())
	}
}

func TestOneBadRoundMissesAGoalForEveryRound(t *testing.T) {
	ratios := map[string]ratio{kafkaName: {spread: spread{Median: 0.1, Low: 0.1, High: 9}}}
	for scenario, want := range map[string]bool{"latency-10000-rf3": false, "latency-half": true} {
		got := evaluateGoals(goals, []row{{Scenario: scenario, Figure: "p50", Ratios: ratios}})
		if len(got) != 1 || got[0].Reached != want {
			t.Errorf("%s: got %+v, want reached %v", scenario, got, want)
		}
	}
}

func TestSetsRunOnlyTheSystemsThatTheyCompare(t *testing.T) {
	for list, wanted := range map[string]map[string]string{
		goalsSet: {
			"produce-1k": "chronik before kafka floor ", "steady-p6": "chronik kafka ",
			"serial": "chronik before floor ", "four-disks": "chronik ", "produce-lz4": "",
		},
		"published,goals": {
			"serial": "chronik before kafka kafka-flush nats floor ", "consume-behind": "chronik before kafka ",
			"small-batches-rf3": "chronik before ", "four-disks": "chronik before ", "produce-lz4": "",
		},
		"goals,sustained-p6": {"sustained-p6": "chronik before kafka ", "sustained-p1000": "chronik kafka "},
	} {
		chosen, err := choose(list)
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, sc := range chosen {
			for _, name := range append([]string{chronikName, beforeName, kafkaName}, everyone...) {
				if sc.includes(&system{name: name}) {
					got[sc.name] += name + " "
				}
			}
		}
		for name, want := range wanted {
			if got[name] != want {
				t.Errorf("%s in %s: got %q, want %q", name, list, got[name], want)
			}
		}
	}
}

func TestTheMeanOfTheFloodsNeedsAllOfThem(t *testing.T) {
	var rows []row
	for i, f := range lightFloods {
		if got := floodMeans(rows); len(got) > 0 {
			t.Fatalf("got %+v from %d floods", got, i)
		}
		own := []float64{1, 9}[i%2]
		for _, m := range floodMetrics {
			rows = append(rows, row{Scenario: "rf3-flood-" + f.name, Figure: m.figure,
				Runs: map[string][]float64{chronikName: {own, 2 * own}, kafkaName: {1, 1}}})
		}
	}
	got := evaluateGoals(meanGoals, floodMeans(rows))
	if len(got) != 1 || math.Abs(got[0].Now.Low-3) > 1e-9 || math.Abs(got[0].Now.High-6) > 1e-9 || !got[0].Reached {
		t.Errorf("got %+v, want means of 3 and 6", got)
	}
}
