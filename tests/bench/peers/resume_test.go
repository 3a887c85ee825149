//go:build linux

package main

import (
	"path/filepath"
	"testing"
)

func TestAResumedRunRepeatsOnlyWhatIsIncomplete(t *testing.T) {
	first := &bench{
		args: []string{"-resume"}, jsonFile: filepath.Join(t.TempDir(), "run.json"),
		versions: map[string]string{"chronik": "a"}, seconds: map[string]float64{"done": 1, "failed": 1},
		rows:     []row{{Scenario: "done"}, {Scenario: "failed"}, {Scenario: "cut"}},
		failures: []failure{{Scenario: "failed"}},
	}
	resume := func(args, version string) (*bench, []*scenario, error) {
		b := &bench{args: []string{args}, jsonFile: first.jsonFile, versions: map[string]string{"chronik": version}}
		left, err := b.resumeRun([]*scenario{{name: "done"}, {name: "failed"}, {name: "cut"}})
		return b, left, err
	}
	if _, left, err := resume("-resume", "a"); err != nil || len(left) != 3 {
		t.Fatalf("without a file: got %d scenarios and %v", len(left), err)
	}
	first.saveProgress()
	if b, left, err := resume("-resume", "a"); err != nil || len(left) != 2 || left[0].name != "failed" ||
		len(b.rows) != 1 || b.rows[0].Scenario != "done" {
		t.Errorf("got %d scenarios, the rows %v and %v", len(left), b.rows, err)
	}
	if b, left, err := resume("-other", "a"); err != nil || len(left) != 3 || len(b.rows) != 0 {
		t.Errorf("another command: got %d scenarios and %v", len(left), err)
	}
	if _, _, err := resume("-resume", "b"); err == nil {
		t.Error("got no error for another version")
	}
}
