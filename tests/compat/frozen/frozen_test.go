package frozen

import (
	"crypto/sha256"
	"flag"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

var update = flag.Bool("update", false, "rewrite "+leftOutFile+" for the suites that run")

func TestMain(m *testing.M) { os.Exit(longsuite.Main(m.Run)) }

func TestReleases(t *testing.T) {
	b := baseline{corrected: readList(t, correctedFile), leftOut: readList(t, leftOutFile)}
	releases := readReleases(t)
	for _, dir := range packages(t) {
		present, seen := readSuite(t, filepath.Join(workingTree, dir)), fingerprints{}
		seen.add(present)
		for _, r := range releases {
			if r.covers(dir) {
				frozen := r.suite(t, dir)
				tests := seen.add(frozen)
				t.Run(r.number+"/"+path.Base(dir), func(t *testing.T) { b.check(t, r.number+" "+dir, frozen, present, tests) })
			}
		}
	}
}

type fingerprints map[[sha256.Size]byte]bool

// add returns the sorted tests of a suite that none of the suites before it has in the same form.
func (seen fingerprints) add(s *suite) (tests []string) {
	for _, test := range s.tests() {
		if fingerprint := s.fingerprint(test); !seen[fingerprint] {
			seen[fingerprint], tests = true, append(tests, test)
		}
	}
	slices.Sort(tests)
	return tests
}

type baseline struct{ corrected, leftOut list }

// check runs some tests of a frozen suite, and compares their outcomes with the entries of key in the lists.
func (b baseline) check(t *testing.T, key string, frozen, present *suite, tests []string) {
	total, began, program := len(frozen.tests()), cpuOfChildren(t), ""
	if len(tests) > 0 {
		program = frozen.compile(t, present)
	}
	leftOut := without(tests, frozen.tests())
	if *update {
		b.leftOut[key] = leftOut
		writeLeftOut(t, b.leftOut)
	}
	if listed := b.leftOut[key]; !slices.Equal(leftOut, listed) {
		t.Errorf("%s lacks %q, and needlessly has %q; if only internals have changed, run with -update",
			leftOutFile, without(leftOut, listed), without(listed, leftOut))
	}
	dir := present.dir // Some tests run the go command, which needs the module.
	if frozen.data != present.data {
		dir = frozen.dir
	}
	built := cpuOfChildren(t)
	found, output := runTests(t, program, dir, without(tests, leftOut))
	problems := found.problems(b.corrected[key])
	for _, problem := range problems {
		t.Error(problem)
	}
	if len(problems) > 0 {
		t.Log(output)
	}
	by := map[string][]string{}
	for _, test := range tests {
		by[found[test]] = append(by[found[test]], test)
	}
	t.Logf("%s has %d tests: %d repeated, %d left out, %d passed, %d corrected or failed, %d skipped %v; CPU: %v to build, %v to run",
		key, total, total-len(tests), len(leftOut), len(by["PASS"]), len(by["FAIL"]), len(by["SKIP"]), by["SKIP"],
		built-began, cpuOfChildren(t)-built)
}

func without(names, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(unwanted, name) })
}

func cpuOfChildren(t *testing.T) time.Duration {
	var usage syscall.Rusage
	must(t, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()).Round(100 * time.Millisecond)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}
