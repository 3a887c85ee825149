package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

func store(t *testing.T, results, name string, tests ...result) {
	t.Helper()
	if err := (&stage{Name: name, Tests: tests}).finish(io.Discard, results, nil); err != nil {
		t.Fatal(err)
	}
}

func TestATestThatNoStageRanIsAnOmission(t *testing.T) {
	stages := []stage{{Tests: []result{{Package: "p", Test: "TestMemory", Action: "skip"}}}}
	if got := omissions(stages); len(got) != 1 || !strings.Contains(got[0], "p TestMemory") {
		t.Errorf("got %q, want the name of the test", got)
	}
	stages = append(stages, stage{Tests: []result{{Package: "p", Test: "TestMemory", Action: "pass"}}})
	if got := omissions(stages); got != nil {
		t.Errorf("after another stage has run the test: got %q", got)
	}
}

func TestALongSuiteThatNoStageRanIsAnOmission(t *testing.T) {
	c := newCollector(io.Discard, "plain")
	c.addOutput(event{Package: "p", Output: longsuite.Advice + "\n"})
	stages := []stage{*c.stage}
	if got := omissions(stages); len(got) != 1 || !strings.Contains(got[0], "long suite p") {
		t.Errorf("got %q, want the name of the suite", got)
	}
	stages = append(stages, stage{Tests: []result{{Package: "p", Test: "TestKill", Action: "pass"}}})
	if got := omissions(stages); got != nil {
		t.Errorf("after another stage has run the suite: got %q", got)
	}
}

func TestAnInterruptedStageDoesNotKeepItsEarlierPass(t *testing.T) {
	results, meanwhile := t.TempDir(), t.TempDir()
	store(t, results, "lint")
	if err := runStage(io.Discard, results, "lint", []string{"cp", results + "/lint.json", meanwhile}); err != nil {
		t.Fatal(err)
	}
	if err := report(io.Discard, meanwhile, nil); err == nil || !strings.Contains(err.Error(), "not finished") {
		t.Errorf("got %v, want an unfinished stage", err)
	}
}

func TestAReportWithoutResultsFails(t *testing.T) {
	if err := report(io.Discard, t.TempDir(), nil); err == nil {
		t.Error("got no error")
	}
}

func TestTheReportListsTheTwentySlowestTests(t *testing.T) {
	results := t.TempDir()
	tests := []result{{Test: "TestParent/parallel", Action: "pass", Wall: time.Hour}, {Test: "TestParent", Action: "pass"}}
	for i := range 30 {
		tests = append(tests, result{Test: fmt.Sprintf("Test%02d", i), Action: "pass", Wall: time.Duration(i) * time.Second})
	}
	store(t, results, "unit", tests...)
	var out strings.Builder
	if err := report(&out, results, nil); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"TestParent\n": true, "Test29": true, "Test11": true, "Test10": false, "\n31 passed, 0 failed, 0 skipped\n": true,
	} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q in the report: want %t, got\n%s", text, want, &out)
		}
	}
}

func TestAFailedCommandFailsItsStageAndTheReport(t *testing.T) {
	results := t.TempDir()
	var out strings.Builder
	err := runStage(&out, results, "lint", []string{"sh", "-c", "echo first; printf last >&2; exit 3"})
	if err == nil || !strings.HasPrefix(out.String(), "lint: first\nlint: last\nstage lint: FAILED") {
		t.Errorf("got %v and\n%s", err, &out)
	}
	if err := report(io.Discard, results, nil); err == nil || !strings.Contains(err.Error(), "lint") {
		t.Errorf("got %v, want an error that names the stage", err)
	}
}

func TestTheReportRepeatsTheFailedChecksOfAScript(t *testing.T) {
	results := t.TempDir()
	script := "echo 3 passed, 0 failed; echo FAIL kcat: no records; exit 1"
	if err := runStage(io.Discard, results, "interop", []string{"sh", "-c", script}); err == nil {
		t.Fatal("got no error")
	}
	const want = "stage interop failed\n  FAIL kcat: no records"
	if err := report(io.Discard, results, nil); err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("got %v, want %q at its end", err, want)
	}
}

func TestOnlyFailedAndUnfinishedTestsPrintTheirOutput(t *testing.T) {
	var out strings.Builder
	c := newCollector(&out, "unit")
	for _, e := range []event{
		{Action: "output", Test: "TestGood", Output: "noise\n"}, {Action: "pass", Test: "TestGood"},
		{Action: "output", Test: "TestBad", Output: "a_test.go:7: got 1, want 2\n"}, {Action: "fail", Test: "TestBad"},
		{Action: "output", Test: "TestHung", Output: "panic: test timed out\n"},
		{Action: "output", Output: cpuPrefix + "1.5s\n"}, {Action: "fail", Elapsed: 2},
	} {
		e.Package = module + "storage"
		line, err := json.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		c.add(line)
	}
	if got := strings.Join(c.stage.Failures, "|"); got != "a_test.go:7: got 1, want 2|panic: test timed out" {
		t.Errorf("got %q for the report", got)
	}
	const want = "a_test.go:7: got 1, want 2 panic: test timed out FAIL unit storage 2.0 s, 1.5 s of CPU"
	if got := strings.Join(strings.Fields(out.String()), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyCasesOfListedTestsMayBeSkippedInEveryStage(t *testing.T) {
	for test, want := range map[string]int{"TestMatrix/lose": 0, "TestMatrix": 1, "TestOther/lose": 1} {
		got := omissions([]stage{{Tests: []result{{Package: "tests/seeded/chaos", Test: test, Action: "skip"}}}})
		if len(got) != want {
			t.Errorf("%s: got %q, want %d problems", test, got, want)
		}
	}
}
