package main

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// newVerification has the targets a and b, each of which notes that it runs and calls its script.
func newVerification(t *testing.T) (repository, verification) {
	repo := newRepository(t)
	repo.write("Makefile", `a b:
	@printf $@ >>bin/made; mkdir -p $$RUNNER_RESULTS; sh $@.sh
	@echo '{"Start": "2999-01-01T00:00:00Z", "Tests": ['$$(cat bin/tests)']}' >$$RUNNER_RESULTS/$@.json
`)
	for _, name := range []string{"a.sh", "b.sh", "bin/tests"} {
		repo.write(name, "")
	}
	repo.write(server+"/main.go", "package main")
	return repo, verification{io.Discard, repo.root, []target{
		{name: "a", lane: computing, paths: "a.sh"}, {name: "b", lane: alone, paths: "b.sh"},
	}}
}

func TestVerifyGoesOnWithWhatIsMissingFailedOrOutdated(t *testing.T) {
	repo, v := newVerification(t)
	for _, step := range []struct {
		what, file, text, made, row string
		green                       bool
	}{
		{"a failure", "a.sh", "test -e bin/lucky", "ab", "a .* FAILED", false},
		{"a pass without a fix", "bin/lucky", "", "a", "a .* only in attempt 2", true},
		{"an unrelated file", "README.md", "text", "", "b .* ok", true},
		{"an input", "a.sh", "true", "a", "a .* ok", true},
		{"a test of the server", server + "/a_test.go", "package main", "", "a .* ok", true},
		{"the server", server + "/a.go", "package main", "ab", "a .* ok", true},
		{"a damaged verdict", "bin/verify/b.json", "{", "b", "b .* ok", true},
		{"an edit during the run", "a.sh", "echo : >a.sh", "a", "a .* outdated.*", false},
		{"a skipped test", "bin/tests", `{"Test": "TestA", "Action": "skip"}`, "a", ".* 1 skipped", false},
	} {
		repo.write("bin/made", "")
		repo.write(step.file, step.text)
		err := v.run(nil)
		made, _ := os.ReadFile(filepath.Join(repo.root, "bin/made"))
		var table strings.Builder
		status := verification{&table, v.root, v.targets}.status()
		if string(made) != step.made || (err == nil) != step.green || (status == nil) != step.green ||
			!regexp.MustCompile("(?m)^"+step.row+"$").MatchString(table.String()) {
			t.Fatalf("%s: made %q with %v, want %q and the row %q:%s", step.what, made, err, step.made, step.row, &table)
		}
	}
}

func TestAPartialNarrowedOrInterruptedVerifyIsNotGreen(t *testing.T) {
	repo, v := newVerification(t)
	check := func(err error, want string) {
		t.Helper()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
	}
	check(v.run([]string{"a", "c"}), `no stage "c"`)
	repo.write("a.sh", "cp bin/verify/a.json bin/meanwhile")
	check(v.run([]string{"a"}), "")
	check(v.status(), "b: not run")
	check(os.Rename(filepath.Join(repo.root, "bin/meanwhile"), v.path(v.targets[0])+".json"), "")
	check(v.status(), "a: running or interrupted")
	t.Setenv("PACKAGES", "./storage")
	check(v.run(nil), "")
	t.Setenv("PACKAGES", "")
	check(v.status(), "a: outdated")
}

func TestARecipeWithoutStagesIsJudgedByItsExitStatus(t *testing.T) {
	repo, v := newVerification(t)
	repo.write("Makefile", "a b:\n\t@sh $@.sh\n")
	for _, script := range []string{"true", "false", "true"} {
		repo.write("a.sh", script)
		if err := v.run(nil); (err == nil) != (script == "true") {
			t.Fatalf("with the script %q: got %v", script, err)
		}
	}
	if err := os.RemoveAll(v.path(v.targets[0])); err != nil {
		t.Fatal(err)
	}
	if err := v.status(); err == nil || !strings.Contains(err.Error(), "a: its results are unreadable") {
		t.Fatalf("after the loss of a result: got %v", err)
	}
}

func TestAVerboseStagePrintsAndRecordsAPassingTest(t *testing.T) {
	repo := newRepository(t)
	t.Chdir(repo.root)
	t.Setenv(resumeVariable, "")
	repo.write("long/a_test.go", "package p\nimport \"testing\"\nfunc TestIt(t *testing.T) { t.Log(`halfway`) }")
	var out strings.Builder
	err := runTests(&out, "bin", "plain", []string{"-v"}, []string{"./long"})
	if err != nil || strings.Count(out.String(), "halfway") != 1 || !strings.Contains(out.String(), "1 passed") {
		t.Fatalf("got %v and\n%s", err, &out)
	}
}

func TestAResumedStageTestsOnlyPackagesThatHaveNotPassed(t *testing.T) {
	repo := newRepository(t)
	t.Chdir(repo.root)
	t.Setenv(resumeVariable, repo.root)
	source := func(body string) string {
		return "package p\nimport \"testing\"\nfunc TestIt(t *testing.T) { " + body + " }"
	}
	repo.write("reader/a_test.go", source(`t.Log("../docs/*.md")`))
	repo.write("docs/a.md", "")
	for _, step := range []struct{ file, text, flag, tested, counts string }{
		{"fixed/a_test.go", source("t.Fail()"), "-short", "fixed reader", "1 passed, 1 failed"},
		{"README.md", "", "-short", "fixed", "1 passed, 1 failed"},
		{"fixed/a_test.go", source(""), "-short", "fixed", "2 passed, 0 failed"},
		{"README.md", "text", "-short", "", "2 passed, 0 failed"},
		{"docs/b.md", "", "-short", "reader", "2 passed, 0 failed"},
		{"README.md", "text", "-short=false", "fixed reader", "2 passed, 0 failed"},
	} {
		repo.write(step.file, step.text)
		var out strings.Builder
		err := runTests(&out, "bin", "plain", []string{step.flag, "-p=1"}, []string{"./fixed", "./reader"})
		var tested []string
		for _, match := range regexp.MustCompile(`(?m)^\w+ +plain +(\w+)`).FindAllStringSubmatch(out.String(), -1) {
			tested = append(tested, match[1])
		}
		if strings.Join(tested, " ") != step.tested || !strings.Contains(out.String(), step.counts) ||
			(err == nil) != strings.HasSuffix(step.counts, "0 failed") {
			t.Fatalf("%+v: got %v and\n%s", step, err, &out)
		}
	}
}

func TestTargetsNameRulesAndPathsThatExist(t *testing.T) {
	const root = "../../../"
	rules, err := os.ReadFile(root + makefile)
	if err != nil {
		t.Fatal(err)
	}
	if rule := regexp.MustCompile(`.*\$\(RUNNER\) test .*\$\(PACKAGES\)`).Find(rules); rule != nil {
		t.Errorf("a stage can resume only if it gets directories, not patterns: %s", rule)
	}
	for _, target := range targets {
		if !strings.Contains(string(rules), "\n"+target.name+":") {
			t.Errorf("the Makefile has no target %s", target.name)
		}
		for pattern := range strings.FieldsSeq(target.paths) {
			if matches, err := filepath.Glob(root + pattern); len(matches) == 0 {
				t.Errorf("%s: %s matches nothing: %v", target.name, pattern, err)
			}
		}
	}
}
