package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"time"
)

// stage is the result of one command. CPU includes all descendants that their parents waited for.
type stage struct {
	Name     string
	Start    time.Time
	Wall     time.Duration
	CPU      time.Duration
	Nested   bool // The script of another stage has started this one, and counts its CPU time too.
	Failed   bool
	Failures []string // These are the first lines of the output that name a failed check.
	LeftOut  []string // These packages are long suites that the stage has not requested.
	Packages []result
	Tests    []result // This includes subtests.

	// Hashes has the hash of the inputs of each package, if the stage can be resumed.
	Hashes map[string]string `json:",omitempty"`
}

// result is the outcome of one package or test.
type result struct {
	Package string
	Test    string // It is empty for a package.
	Action  string // It is "pass", "fail" or "skip".
	Wall    time.Duration
	CPU     time.Duration // It is known for packages only.
}

// outputDelay is how long a stage waits for its output to close after its command has exited. A process that
// the command has left behind would otherwise keep the stage running for ever.
const outputDelay = 10 * time.Second

// failureLine matches how Go tests, the scripts and Node's test runner report a failed check. The report
// repeats up to maxFailures such lines of a failed stage.
var failureLine = regexp.MustCompile(`^\s*(FAIL|not ok|panic:|\w+_test\.go:\d+:) |passed, [1-9]\d* failed`)

const maxFailures = 10

// parentVariable gives the name of a stage to the stages that its command starts.
const parentVariable = "RUNNER_STAGE"

// runStage runs a command and prefixes its output with the name of the stage, because stages run side by
// side.
func runStage(out io.Writer, results, name string, args []string) error {
	s := &stage{Name: name, Start: time.Now()}
	if err := s.storeUnfinished(results); err != nil {
		return err
	}
	command := exec.Command(args[0], args[1:]...)
	command.Env = append(os.Environ(), parentVariable+"="+name)
	err := s.run(command, func(line []byte) {
		fmt.Fprintf(out, "%s: %s\n", name, line)
		s.noteFailure(string(line))
	})
	return s.finish(out, results, err)
}

// noteFailure keeps a line of output for the report if the line describes a failed check.
func (s *stage) noteFailure(line string) {
	if len(s.Failures) < maxFailures && failureLine.MatchString(line) {
		s.Failures = append(s.Failures, line)
	}
}

// run runs a command, passes each line of its standard output and error to onLine, and measures it.
func (s *stage) run(command *exec.Cmd, onLine func(line []byte)) error {
	lines := &lineWriter{onLine: onLine}
	command.Stdout, command.Stderr, command.WaitDelay = lines, lines, outputDelay
	s.Start, s.Nested = time.Now(), os.Getenv(parentVariable) != ""
	err := command.Run()
	if len(lines.partial) > 0 {
		onLine(lines.partial)
	}
	s.Wall = time.Since(s.Start)
	if state := command.ProcessState; state != nil {
		s.CPU = state.UserTime() + state.SystemTime()
	}
	return err
}

// finish prints and stores the result of the stage, and returns the failure of its command, if any.
func (s *stage) finish(out io.Writer, results string, failure error) error {
	if s.Failed = failure != nil; s.Failed {
		failure = fmt.Errorf("stage %s failed: %w", s.Name, failure)
	}
	fmt.Fprintf(out, "stage %s: %s after %s, %s of CPU\n", s.Name, s.verdict(), seconds(s.Wall), seconds(s.CPU))
	return errors.Join(failure, s.store(results))
}

// storeUnfinished replaces the stage's earlier result, so that an interrupted stage is reported as failed.
func (s *stage) storeUnfinished(results string) error {
	unfinished := *s
	unfinished.Failed, unfinished.Failures = true, append([]string{"it has not finished"}, s.Failures...)
	return unfinished.store(results)
}

func (s *stage) store(results string) error {
	return storeJSON(filepath.Join(results, s.Name+".json"), s)
}

// storeJSON replaces a file in one step, so that an interruption leaves the old content or the new.
func storeJSON(file string, value any) error {
	text, err := json.Marshal(value)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}
	if err == nil {
		err = os.WriteFile(file+".new", text, 0o644)
	}
	if err == nil {
		err = os.Rename(file+".new", file)
	}
	return err
}

func loadJSON(file string, value any) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

func (s *stage) verdict() string {
	if s.Failed {
		return "FAILED"
	}
	return "ok"
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// lineWriter splits what is written into lines of any length.
type lineWriter struct {
	onLine  func(line []byte)
	partial []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	for line := range bytes.Lines(text) {
		rest, complete := bytes.CutSuffix(line, []byte("\n"))
		w.partial = append(w.partial, rest...)
		if complete {
			w.onLine(w.partial)
			w.partial = w.partial[:0]
		}
	}
	return len(text), nil
}
