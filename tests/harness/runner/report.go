package main

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const slowestTests = 20

// report prints the stored stages, and fails if one of them has failed. With budgets, exactly the stages that
// they name must have run.
func report(out io.Writer, results string, limits budgets) error {
	stages, err := loadStages(results)
	if err != nil {
		return err
	}
	printStages(out, stages, limits)
	printSlowest(out, stages)
	return conclude(out, stages, append(limits.mismatches(stages), failures(stages)...))
}

// failures describes the stages and the tests that have failed.
func failures(stages []stage) (problems []string) {
	for _, s := range stages {
		if s.Failed {
			problems = append(problems, "stage "+s.Name+" failed")
			problems = append(problems, s.Failures...)
		}
	}
	for _, r := range outcomes(stages) {
		if r.Action == "fail" {
			problems = append(problems, r.Package+" "+r.Test+" failed")
		}
	}
	return problems
}

// skipsCases lists the tests that skip subtests on every machine. The matrices generate some cases that do
// not apply, such as a flipped bit in an empty file.
var skipsCases = []string{
	"chroniktest TestASkippedTestNeedNotFireItsFaults", "tests/seeded/chaos TestMatrix",
	"tests/seeded/integrity TestMatrix", "tests/seeded/integrity TestMatrixOfShards",
}

// omissions describes the tests and the long suites that none of the stages has run.
func omissions(stages []stage) (problems []string) {
	tests := outcomes(stages)
	for _, s := range stages {
		for _, dir := range s.LeftOut {
			if !slices.ContainsFunc(tests, func(r result) bool { return r.Package == dir }) {
				problems = append(problems, "no stage has run the long suite "+dir)
			}
		}
	}
	for _, r := range tests {
		parent, _, isCase := strings.Cut(r.Test, "/")
		if r.Action == "skip" && !(isCase && slices.Contains(skipsCases, r.Package+" "+parent)) {
			problems = append(problems, r.Package+" "+r.Test+" was skipped in every stage")
		}
	}
	return problems
}

// conclude prints the number of tests, and returns the problems as one error.
func conclude(out io.Writer, stages []stage, problems []string) error {
	passed, failed, skipped := count(outcomes(stages))
	fmt.Fprintf(out, "\n%d passed, %d failed, %d skipped\n", passed, failed, skipped)
	if len(problems) > 0 {
		return fmt.Errorf("the run is not green:\n  %s", strings.Join(problems, "\n  "))
	}
	return nil
}

// loadStages returns the stored stages in the order in which they started.
func loadStages(results string) ([]stage, error) {
	entries, err := os.ReadDir(results)
	var stages []stage
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".json" {
			continue
		}
		var s stage
		if err := loadJSON(filepath.Join(results, entry.Name()), &s); err != nil {
			return nil, fmt.Errorf("read the result %s: %w", entry.Name(), err)
		}
		stages = append(stages, s)
	}
	if err != nil || len(stages) == 0 {
		return nil, fmt.Errorf("%s has no results; run make test first", results)
	}
	slices.SortFunc(stages, func(a, b stage) int { return a.Start.Compare(b.Start) })
	return stages, nil
}

func printStages(out io.Writer, stages []stage, limits budgets) {
	const format = "%-20s %10s %10s %10s %14s  %s\n"
	fmt.Fprintf(out, "\n"+format, "stage", "start", "wall", "CPU", "CPU budget", "result")
	var end, cpu time.Duration
	for _, s := range stages {
		start := s.Start.Sub(stages[0].Start)
		if end = max(end, start+s.Wall); !s.Nested {
			cpu += s.CPU
		}
		fmt.Fprintf(out, format,
			s.Name, seconds(start), seconds(s.Wall), seconds(s.CPU), limits.cell(s.Name, s.CPU), s.verdict())
	}
	fmt.Fprintf(out, format, totalBudget, "", seconds(end), seconds(cpu), limits.cell(totalBudget, cpu), "")
}

func printSlowest(out io.Writer, stages []stage) {
	type staged struct {
		result
		stage string
	}
	var tests []staged
	for _, s := range stages {
		// A test does not count the time of its parallel subtests, so it takes that of its slowest one.
		longest := map[[2]string]time.Duration{}
		for _, r := range s.Tests {
			parent, _, _ := strings.Cut(r.Test, "/")
			key := [2]string{r.Package, parent}
			longest[key] = max(longest[key], r.Wall)
			if r.Wall = longest[key]; !r.isSubtest() {
				tests = append(tests, staged{r, s.Name})
			}
		}
	}
	slices.SortStableFunc(tests, func(a, b staged) int { return cmp.Compare(b.Wall, a.Wall) })
	fmt.Fprintf(out, "\nThe %d slowest tests:\n", min(slowestTests, len(tests)))
	for _, r := range tests[:min(slowestTests, len(tests))] {
		fmt.Fprintf(out, "%10s  %-20s %s %s\n", seconds(r.Wall), r.stage, r.Package, r.Test)
	}
}

// outcomes returns one result for each test, sorted by name. A failure in any stage counts over a pass, and a
// pass over a skip.
func outcomes(stages []stage) []result {
	weight := map[string]int{"skip": 1, "pass": 2, "fail": 3}
	byName := map[string]result{}
	for _, s := range stages {
		for _, r := range s.Tests {
			if name := r.Package + " " + r.Test; weight[r.Action] > weight[byName[name].Action] {
				byName[name] = r
			}
		}
	}
	var all []result
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		all = append(all, byName[name])
	}
	return all
}
