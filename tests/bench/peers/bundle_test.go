//go:build linux

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

// A bundle runs in an empty folder, finds no program in the PATH, and leaves nothing behind.
func TestBundleRunsByItself(t *testing.T) {
	if !longsuite.Requested() {
		t.Skip(longsuite.Advice)
	}
	t.Chdir("../../..")
	bundle, folder := t.TempDir(), t.TempDir()
	if err := run(t.Context(), []string{"-bundle", bundle, "-systems", "chronik,floor"}); err != nil {
		t.Fatal(err)
	}
	command := exec.Command(filepath.Join(bundle, "run"), "-scenarios", "slow-disk-64", "-rounds", "1",
		"-for", "200ms", "-warm", "0", "-memory")
	command.Dir, command.Env = folder, []string{"PATH="}
	text, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if !strings.Contains(string(text), "| slow-disk-64 | rate") {
		t.Errorf("got %s, want a table with the rate", text)
	}
	left, err := os.ReadDir(folder)
	if err != nil || len(left) > 0 {
		t.Errorf("got %v, %v, want an empty folder", left, err)
	}
}
