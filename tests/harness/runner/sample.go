package main

import (
	"errors"
	"fmt"
	"strings"
)

// namedTest is a test of a sample, such as TestSeeds or TestSeeds/7, with the directory of its package.
type namedTest struct{ dir, name string }

// splitSelection separates packages from the names of tests. A name belongs to the package before it.
func splitSelection(selection []string) (packages []string, tests []namedTest) {
	dir := ""
	for _, word := range selection {
		if strings.HasPrefix(word, "Test") {
			tests = append(tests, namedTest{dir, word})
		} else {
			packages, dir = append(packages, word), strings.TrimPrefix(word, "./")
		}
	}
	return packages, tests
}

// runPattern returns the value of -run that selects the tests of these names.
func runPattern(tests []namedTest) string {
	var patterns []string
	for _, test := range tests {
		patterns = append(patterns, "^"+strings.ReplaceAll(test.name, "/", "$/^")+"$")
	}
	return strings.Join(patterns, "|")
}

// checkPassed fails unless each named test has passed and skipped no subtest. Otherwise a test that is
// renamed, or that lacks a program, would leave the sample unnoticed.
func checkPassed(tests []namedTest, results []result) (err error) {
	for _, test := range tests {
		actions := map[string]bool{}
		for _, r := range results {
			if r.Package == test.dir && strings.HasPrefix(r.Test+"/", test.name+"/") {
				actions[r.Action] = true
			}
		}
		if !actions["pass"] || len(actions) > 1 {
			err = errors.Join(err, fmt.Errorf("%s %s has failed, was skipped or does not exist", test.dir, test.name))
		}
	}
	return err
}
