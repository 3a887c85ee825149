package chaos

import (
	"encoding/xml"
	"fmt"
	"os"
	"strings"
)

// The elements of JUnit XML that CI servers read.
type (
	junitSuite struct {
		XMLName  xml.Name    `xml:"testsuite"`
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Cases    []junitCase `xml:"testcase"`
		Output   string      `xml:"system-out,omitempty"`
	}
	junitCase struct {
		Name    string        `xml:"name,attr"`
		Class   string        `xml:"classname,attr"`
		Seconds float64       `xml:"time,attr"`
		Failure *junitProblem `xml:"failure"`
		Error   *junitProblem `xml:"error"`
	}
	junitProblem struct {
		Message string `xml:"message,attr"`
		Text    string `xml:",chardata"`
	}
)

// writeJUnit writes a test case for each seed that has run, and an error if the command was interrupted.
func (c *Command) writeJUnit(r *report) error {
	if c.JUnit == "" {
		return nil
	}
	const class = "chaos"
	suite := junitSuite{Name: strings.Join(c.Program, " "), Output: strings.Join(r.Warnings, "\n")}
	for _, run := range r.Runs {
		test := junitCase{Name: fmt.Sprint("seed ", run.Seed), Class: class, Seconds: run.Seconds}
		problem := &junitProblem{Message: run.Problem}
		if r.Failure != nil && r.Failure.Seed == run.Seed {
			problem.Text = r.Failure.String()
		}
		switch run.Verdict {
		case failed:
			test.Failure, suite.Failures = problem, suite.Failures+1
		case inconclusive:
			test.Error, suite.Errors = problem, suite.Errors+1
		}
		suite.Cases = append(suite.Cases, test)
	}
	if r.Verdict == interrupted {
		suite.Cases, suite.Errors = append(suite.Cases, junitCase{
			Name: fmt.Sprintf("seeds %d-%d", r.first, r.last), Class: class,
			Error: &junitProblem{Message: r.err().Error()},
		}), suite.Errors+1
	}
	suite.Tests = len(suite.Cases)
	text, err := xml.MarshalIndent(suite, "", "  ")
	if err == nil {
		err = os.WriteFile(c.JUnit, []byte(xml.Header+string(text)+"\n"), 0o666)
	}
	if err != nil {
		return fmt.Errorf("--junit: %w", err)
	}
	return nil
}
