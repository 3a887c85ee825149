package frozen

import (
	"fmt"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// verdicts has PASS, FAIL or SKIP for the names of tests and subtests.
type verdicts map[string]string

// The byte 0x16 marks the lines of the testing package, as opposed to what a test prints.
var verdictLine = regexp.MustCompile(`\x16 *--- (PASS|FAIL|SKIP): (\S+)`)

// runTests returns a verdict for each test, and the output of the processes that failed. A panic ends the
// process, so the tests that are left without a verdict run again in two halves.
func runTests(t *testing.T, program, dir string, tests []string) (verdicts, string) {
	found := verdicts{}
	if len(tests) == 0 {
		return found, ""
	}
	command := exec.CommandContext(t.Context(), program, "-test.short", "-test.v=test2json", "-test.timeout=15m",
		"-test.run=^("+strings.Join(tests, "|")+")$")
	command.Dir = dir
	printed, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	for _, match := range verdictLine.FindAllStringSubmatch(string(printed), -1) {
		found[match[2]] = match[1]
	}
	rest := slices.DeleteFunc(slices.Clone(tests), func(test string) bool { return found[test] != "" })
	if err == nil && len(rest) == 0 {
		return found, ""
	}
	output := found.withoutPassed(string(printed))
	if len(tests) == 1 {
		found[tests[0]] = "FAIL"
		return found, output
	}
	for _, half := range [][]string{rest[:len(rest)/2], rest[len(rest)/2:]} {
		more, text := runTests(t, program, dir, half)
		maps.Copy(found, more)
		output += text
	}
	if len(found.failures()) == 0 {
		found["TestMain"] = "FAIL" // The process has failed, and no single test is to blame.
	}
	return found, output
}

// withoutPassed removes what the tests that have passed have printed.
func (v verdicts) withoutPassed(output string) string {
	sections := slices.DeleteFunc(strings.Split(output, "\x16=== "), func(section string) bool {
		title, rest, _ := strings.Cut(section, "\n")
		return rest == "" || v[title[strings.LastIndex(title, " ")+1:]] == "PASS"
	})
	return strings.ReplaceAll(strings.Join(sections, "=== "), "\x16", "")
}

func isWithin(name, test string) bool { return strings.HasPrefix(name+"/", test+"/") }

// failures returns the failed tests that have no failed subtest.
func (v verdicts) failures() []string {
	failed := slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(name string) bool { return v[name] != "FAIL" })
	return slices.DeleteFunc(slices.Clone(failed), func(test string) bool {
		return slices.ContainsFunc(failed, func(name string) bool { return name != test && isWithin(name, test) })
	})
}

// problems compares the failures with the tests and subtests whose results have been corrected.
func (v verdicts) problems(corrected []string) (found []string) {
	for _, name := range v.failures() {
		if !slices.ContainsFunc(corrected, func(test string) bool { return isWithin(name, strings.TrimSuffix(test, "?")) }) {
			found = append(found, fmt.Sprintf("%s fails: repair the product or, if the release was wrong, say why in %s", name, correctedFile))
		}
	}
	for _, test := range corrected {
		if v[test] != "FAIL" && !strings.HasSuffix(test, "?") {
			found = append(found, fmt.Sprintf("%s does not fail: remove it from %s", test, correctedFile))
		}
	}
	return found
}
