package main

import (
	"fmt"
	"slices"
	"strings"
)

// status prints the state of each target. It fails unless all of them have passed with their current inputs,
// and each test has run in one of them.
func (v verification) status() error {
	tree, err := readCheckout(v.root)
	if err != nil {
		return err
	}
	const format = "%-14s %-12s  %-16s %10s %10s  %s\n"
	fmt.Fprintf(v.out, "\n"+format, "stage", "inputs", "last run", "wall", "CPU", "result")
	var all []stage
	var problems []string
	for _, t := range v.targets {
		last, hash, date := v.lastVerdict(t), t.hash(tree), "-"
		if !last.Start.IsZero() {
			date = last.Start.Format("2006-01-02 15:04")
		}
		fmt.Fprintf(v.out, format, t.name, hash, date, seconds(last.Wall), seconds(last.CPU), last.state(hash))
		if last.Hash != hash || !last.Passed {
			problems = append(problems, t.name+": "+last.state(hash))
		}
		if last.Hash != hash || !last.Finished {
			continue
		}
		stages, err := loadStages(v.path(t))
		if err != nil && last.Passed {
			problems = append(problems, t.name+": its results are unreadable; remove "+v.path(t)+".json")
		}
		all = append(all, slices.DeleteFunc(stages, func(s stage) bool { return s.Start.Before(last.Start) })...)
	}
	if problems = append(problems, failures(all)...); len(problems) == 0 {
		problems = omissions(all)
	}
	for _, pair := range testVariables() {
		name, _, _ := strings.Cut(pair, "=")
		fmt.Fprintf(v.out, "These results hold only with the variable %s, which may narrow the suites.\n", name)
	}
	return conclude(v.out, all, problems)
}

// state describes the verdict, given the hash of the target's current inputs.
func (v verdict) state(hash string) string {
	switch {
	case v.Start.IsZero():
		return "not run"
	case !v.Finished:
		return "running or interrupted"
	case v.Hash != hash && v.Passed:
		return "outdated (ok with other inputs)"
	case v.Hash != hash:
		return "outdated (FAILED with other inputs)"
	case !v.Passed:
		return "FAILED"
	case v.Failures > 0:
		return fmt.Sprintf("ok, but only in attempt %d", v.Failures+1)
	}
	return "ok"
}
