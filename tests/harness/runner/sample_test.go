package main

import (
	"slices"
	"testing"
)

func TestASampleSelectsOnlyItsTests(t *testing.T) {
	packages, tests := splitSelection([]string{"./tests/sim", "TestKill", "TestSeeds/7"})
	if got := runPattern(tests); got != "^TestKill$|^TestSeeds$/^7$" || !slices.Equal(packages, []string{"./tests/sim"}) {
		t.Errorf("got %q in %v", got, packages)
	}
}

func TestEachTestOfASampleMustPass(t *testing.T) {
	results := []result{
		{Test: "TestKill", Action: "pass"}, {Test: "TestKillAsRoot", Action: "skip"},
		{Test: "TestDisk/loop", Action: "skip"}, {Test: "TestDisk", Action: "pass"},
		{Package: "another", Test: "TestGone", Action: "pass"},
	}
	for name, want := range map[string]bool{"TestKill": true, "TestKillAsRoot": false, "TestDisk": false, "TestGone": false} {
		if err := checkPassed([]namedTest{{"", name}}, results); (err == nil) != want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
