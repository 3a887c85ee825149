package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestTheBudgetsOfCIFitTheirTotal(t *testing.T) {
	if _, err := readBudgets("../../../.ci/budgets"); err != nil {
		t.Error(err)
	}
}

func TestBadBudgetsAreRefused(t *testing.T) {
	for text, valid := range map[string]bool{
		"\ufefftotal 10\r\n\r\n unit  10 # make test\r\n": true,
		"total 10\nunit 6\nlint 5\n":                      false,
		"total 10\nunit 1\nunit 1\n":                      false,
		"total 10\nunit\n":                                false,
		"unit 1\n":                                        false,
	} {
		path := filepath.Join(t.TempDir(), "budgets")
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		if _, err := readBudgets(path); (err == nil) != valid {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestAStageOverItsBudgetIsMarkedAndPasses(t *testing.T) {
	results := t.TempDir()
	if err := (&stage{Name: "unit", CPU: 3 * time.Second}).finish(io.Discard, results, nil); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := report(&out, results, budgets{"unit": 2 * time.Second, totalBudget: 5 * time.Second})
	const want = "3.0 s OVER 2.0 s ok total 0.0 s 3.0 s 5.0 s"
	if err != nil || !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("got %v and\n%s", err, &out)
	}
}

func TestStagesAndBudgetsMustMatch(t *testing.T) {
	results := t.TempDir()
	store(t, results, "unit")
	err := report(io.Discard, results, budgets{"race": time.Second, totalBudget: time.Second})
	if err == nil || !strings.HasSuffix(err.Error(), "stage unit has no budget\n  stage race has not run") {
		t.Errorf("got %v, want an error that names both stages", err)
	}
}
