package commands

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestTrimDeletesWhatItPlans(t *testing.T) {
	t.Parallel()
	produce(t, newTopic(t, "trim-plan", 2), numbered(1, 10, 2)...)
	for _, step := range []struct {
		flags        string
		status       int
		output, left string
	}{
		{"--yes", 2, "--before", lines(1, 10)},
		{"--all", 2, "needs --yes", lines(1, 10)},
		{"--all --dry-run", 0, "10 records of 2 partitions would be deleted", lines(1, 10)},
		{"--all -y --partition=", 2, "--partition", lines(1, 10)},
		{"--all -y -p 0,2", 2, "no partition 2", lines(1, 10)},
		{"--before 6 -y", 2, "past the end", lines(1, 10)},
		{"--before 2199-01-01 -y", 2, "in the future", lines(1, 10)},
		{"--before 1 -p 1 -y", 0, "1 record of 1 partition deleted", lines(2, 10)},
		{"--before 1796119500000 -y", 0, "3 records of 2 partitions deleted", lines(5, 10)},
		{"--before 1", 0, "no records deleted", lines(5, 10)},
		{"--all -y", 0, "6 records of 2 partitions deleted", ""},
	} {
		got := chronik(t, strings.Fields("topic trim trim-plan "+step.flags)...).run(t)
		left := chronik(t, "read", "trim-plan", "--from", "0").succeeds(t)
		if got.status != step.status || !strings.Contains(got.out+got.errors, step.output) || left != step.left {
			t.Fatalf("%+v: got %+v, and %q is left", step, got, left)
		}
	}
	chronik(t, "read", "trim-plan", "--to", "2").fails(t, 2, "before the start of the log, which is 5")
	chronik(t, "write", "trim-plan").reads("new\n").succeeds(t)
	if got := chronik(t, "read", "trim-plan", "--from", "2").run(t); got.status != 0 || got.out != "new\n" ||
		!strings.Contains(got.errors, "before the start of the log, which is 5") {
		t.Errorf("got %+v, want the remaining record and a warning", got)
	}
	chronik(t, "topic", "trim", "", "--all").fails(t, 2, "is empty")
	for _, line := range []string{"topic trim --all", "topic delete", "topic describe"} {
		chronik(t, strings.Fields(line)...).fails(t, 2, "no topic is named")
	}
}

func TestAPartialTrimFails(t *testing.T) {
	t.Parallel()
	for _, policy := range []string{"compact", "delete"} {
		chronik(t, "topic", "create", "--topic", "trim-some-"+policy, "cleanup.policy="+policy).succeeds(t)
		chronik(t, "write", "trim-some-"+policy, "--key", "k").reads("a\n").succeeds(t)
	}
	got := chronik(t, "topic", "trim", "trim-some-*", "--all", "--dry-run").run(t)
	if got.status != 1 || !strings.Contains(got.out, "1 record of 1 partition would be deleted") {
		t.Errorf("dry run: got %+v", got)
	}
	got = chronik(t, "topic", "trim", "trim-some-*", "--all", "--yes", "--json").run(t)
	var results []struct {
		Trimmed bool
		Error   string
	}
	if err := json.Unmarshal([]byte(got.out), &results); err != nil || got.status != 1 || len(results) != 2 ||
		results[0].Trimmed || !strings.Contains(results[0].Error, "cleanup.policy") || !results[1].Trimmed {
		t.Errorf("got %+v, %v", got, err)
	}
}
