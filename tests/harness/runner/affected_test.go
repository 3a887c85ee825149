package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestChangesSelectTheTestsThatCanNoticeThem(t *testing.T) {
	packages := map[string]goPackage{
		"storage":             {},
		"broker":              {imports: []string{"storage"}},
		"protocol":            {testImports: []string{"broker"}},
		"client":              {imports: []string{"protocol"}},
		"cmd/chronik-server":  {imports: []string{"broker"}},
		"tests/harness/node":  {},
		"tests/process/crash": {testImports: []string{"tests/harness/node"}},
		"tests/repo/pages":    {readsTree: true},
		"tests/repo/arch":     {},
	}
	const server = "cmd/chronik-server tests/harness/node tests/process/crash tests/repo/arch"
	for file, want := range map[string]string{
		"storage/log.go":             "broker cmd/chronik-server protocol storage tests/harness/node tests/process/crash tests/repo/arch",
		"storage/log_test.go":        "storage tests/repo/arch",
		"storage/testdata/old/a.go":  "storage tests/repo/arch",
		"cmd/chronik-server/main.go": server,
		"cmd/chronik-server/a/b.css": server + " tests/repo/pages",
		"docs/internals/testing.md":  "tests/repo/arch tests/repo/pages",
		"removed/file.go":            "tests/repo/arch",
		"go.sum":                     "broker client cmd/chronik-server protocol storage tests/harness/node tests/process/crash tests/repo/arch tests/repo/pages",
		"":                           "",
	} {
		if got := strings.Join(affected(packages, strings.Fields(file)), " "); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestCommittedUncommittedAndUntrackedChangesAllCount(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	root := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	git := func(args ...string) {
		t.Helper()
		identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"}
		if _, err := output(root, "git", append(identity, args...)...); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module "+strings.TrimSuffix(module, "/"))
	for _, name := range []string{"committed", "uncommitted", "unchanged"} {
		write(name+"/a.go", "package "+name)
	}
	write("importer/a_test.go", "package importer_test\nimport _ \""+module+"committed\"")
	git("init")
	git("add", ".")
	git("commit", "-m", "first")
	write("committed/a.go", "package committed // changed")
	git("commit", "-am", "second")
	write("uncommitted/a.go", "package uncommitted // changed")
	write("untracked/a b.go", "package untracked")

	got, err := affectedSince(root, "HEAD~1")
	if want := "./committed ./importer ./uncommitted ./untracked"; err != nil || strings.Join(got, " ") != want {
		t.Errorf("got %v, %v, want %s", got, err, want)
	}
	if _, err := affectedSince(root, "no-such-commit"); err == nil || !strings.Contains(err.Error(), "no-such-commit") {
		t.Errorf("got %v, want an error that names the commit", err)
	}
}
