package main

import (
	"strings"
	"testing"
)

func TestChangesSelectTheTestsThatCanNoticeThem(t *testing.T) {
	packages := goPackages{
		"storage":             {},
		"broker":              {imports: []string{"storage"}},
		"protocol":            {testImports: []string{"broker"}},
		"client":              {imports: []string{"protocol"}},
		"cmd/chronik-server":  {imports: []string{"broker"}},
		"tests/harness/node":  {},
		"tests/process/crash": {testImports: []string{"tests/harness/node"}},
		"tests/repo/pages":    {testReads: []string{"docs"}},
		"tests/repo/arch":     {},
	}
	const server = "cmd/chronik-server tests/harness/node tests/process/crash tests/repo/arch"
	for file, want := range map[string]string{
		"storage/log.go":             "broker cmd/chronik-server protocol storage tests/harness/node tests/process/crash tests/repo/arch",
		"storage/log_test.go":        "storage tests/repo/arch",
		"storage/testdata/old/a.go":  "storage tests/repo/arch",
		"cmd/chronik-server/main.go": server,
		"cmd/chronik-server/a/b.css": server,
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
	repo := newRepository(t)
	root, write, git := repo.root, repo.write, repo.git
	for _, name := range []string{"committed", "uncommitted", "unchanged"} {
		write(name+"/a.go", "package "+name)
	}
	write("importer/a_test.go", "package importer_test\nimport _ \""+module+"committed\"")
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
