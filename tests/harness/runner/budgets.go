package main

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// totalBudget is the name of the budget for all stages together.
const totalBudget = "total"

// budgets holds the CPU time that each stage of CI may take, and the total.
type budgets map[string]time.Duration

// readBudgets reads lines of a name and a number of seconds, in which # starts a comment. It refuses
// budgets that add up to more than the total.
func readBudgets(path string) (budgets, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	all, sum := budgets{}, time.Duration(0)
	for line := range strings.Lines(strings.TrimPrefix(string(text), "\ufeff")) {
		line, _, _ = strings.Cut(line, "#")
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		name := fields[0]
		number, err := strconv.Atoi(strings.Join(fields[1:], " "))
		if err != nil || number <= 0 || all[name] != 0 {
			return nil, fmt.Errorf("%s: got %q, want a new name and a number of seconds", path, fields)
		}
		if all[name] = time.Duration(number) * time.Second; name != totalBudget {
			sum += all[name]
		}
	}
	if sum > all[totalBudget] {
		return nil, fmt.Errorf("%s: the budgets add up to %s, and the total is %s; move tests to make verify",
			path, seconds(sum), seconds(all[totalBudget]))
	}
	return all, nil
}

// mismatches names the stages that have run without a budget, and those that have a budget and have not run.
func (b budgets) mismatches(stages []stage) (problems []string) {
	if b == nil {
		return nil
	}
	missing := maps.Clone(b)
	delete(missing, totalBudget)
	for _, s := range stages {
		if delete(missing, s.Name); b[s.Name] == 0 {
			problems = append(problems, "stage "+s.Name+" has no budget")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		problems = append(problems, "stage "+name+" has not run")
	}
	return problems
}

// cell returns the report's entry for a budget. An excess fails nothing, because CPU time depends on the
// machine and on the build cache.
func (b budgets) cell(name string, used time.Duration) string {
	switch {
	case b[name] == 0:
		return "-"
	case used > b[name]:
		return "OVER " + seconds(b[name])
	}
	return seconds(b[name])
}
