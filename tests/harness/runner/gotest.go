package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

const (
	module = "github.com/chronik-go/chronik/"

	// execCommand is the command by which go test starts each test binary through the runner.
	execCommand = "exec"
	// cpuPrefix begins the line in which that command prints the CPU time of the test binary.
	cpuPrefix = "runner: CPU time "
)

// runTests runs go test on the packages. It never uses cached results. A stage without packages does nothing,
// which is the usual case for most stages of make test-changed.
func runTests(out io.Writer, results, name string, flags, packages []string) error {
	if len(packages) == 0 {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(results, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(results, name+".events"))
	if err != nil {
		return err
	}
	// The packages come before the flags, since go test passes everything after a flag of a test to that test.
	fixed := []string{"test", "-json", "-count=1", "-vet=off", "-exec", "'" + self + "' " + execCommand}
	command := exec.Command("go", slices.Concat(fixed, packages, flags)...)
	command.Env = append(os.Environ(), "GOGC=400") // The compiler and the linker then need less CPU time.
	if slices.Contains(flags, "-race") {
		command.Env = append(command.Env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=50")
	}
	c, events := newCollector(out, name), bufio.NewWriter(file)
	err = c.stage.run(command, func(line []byte) {
		fmt.Fprintf(events, "%s\n", line)
		c.add(line)
	})
	passed, failed, skipped := count(c.stage.Tests)
	if err == nil && passed+skipped == 0 && slices.Contains(flags, "-run") {
		err = errors.New("-run matches no test")
	}
	fmt.Fprintf(out, "%s: %d passed, %d failed, %d skipped\n", name, passed, failed, skipped)
	return c.stage.finish(out, results, errors.Join(err, events.Flush(), file.Close()))
}

// execTestBinary runs a test binary for go test and prints its CPU time, which go test does not report.
// The binary runs with the default garbage collector, not with the setting for the compiler.
func execTestBinary(args []string) error {
	command := exec.Command(args[0], args[1:]...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	command.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GOGC=") })
	err := command.Run()
	if state := command.ProcessState; state != nil {
		fmt.Printf("%s%s\n", cpuPrefix, state.UserTime()+state.SystemTime())
	}
	return err
}

// event is one line of go test -json; see go doc test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// collector turns events into results. It prints output only for packages that fail, and of these only the
// output of the tests that have failed or have not finished.
type collector struct {
	out     io.Writer
	stage   *stage
	pending map[string][]event       // It holds the output events of each running package.
	quiet   map[[2]string]bool       // It holds package and name of each test that has passed or was skipped.
	cpu     map[string]time.Duration // It is indexed by package.
}

func newCollector(out io.Writer, name string) *collector {
	return &collector{
		out: out, stage: &stage{Name: name},
		pending: map[string][]event{}, quiet: map[[2]string]bool{}, cpu: map[string]time.Duration{},
	}
}

func (c *collector) add(line []byte) {
	var e event
	if json.Unmarshal(line, &e) != nil {
		fmt.Fprintf(c.out, "%s\n", line) // The go command prints its own errors as plain text.
		return
	}
	e.Package = strings.TrimPrefix(e.Package, module)
	switch e.Action {
	case "build-output":
		fmt.Fprint(c.out, e.Output)
	case "output":
		c.addOutput(e)
	case "pass", "fail", "skip":
		c.addResult(e)
	}
}

func (c *collector) addOutput(e event) {
	if text, found := strings.CutPrefix(e.Output, cpuPrefix); found {
		c.cpu[e.Package], _ = time.ParseDuration(strings.TrimSpace(text)) // An unreadable time shows as zero.
	} else if !strings.HasPrefix(e.Output, "=== ") {
		c.pending[e.Package] = append(c.pending[e.Package], e)
	}
}

func (c *collector) addResult(e event) {
	r := result{Package: e.Package, Test: e.Test, Action: e.Action, Wall: time.Duration(e.Elapsed * 1e9)}
	if e.Test != "" {
		c.stage.Tests = append(c.stage.Tests, r)
		c.quiet[[2]string{e.Package, e.Test}] = e.Action != "fail"
		return
	}
	defer delete(c.pending, e.Package)
	if e.Action == "skip" {
		return // The package has no tests.
	}
	r.CPU = c.cpu[e.Package]
	c.stage.Packages = append(c.stage.Packages, r)
	var text strings.Builder
	verdict := "ok  "
	if e.Action == "fail" {
		verdict = "FAIL"
		for _, o := range c.pending[e.Package] {
			if !c.quiet[[2]string{o.Package, o.Test}] {
				text.WriteString(o.Output)
				c.stage.noteFailure(strings.TrimSuffix(o.Output, "\n"))
			}
		}
	}
	fmt.Fprintf(c.out, "%s%s %-12s %-36s %8s, %8s of CPU\n",
		&text, verdict, c.stage.Name, e.Package, seconds(r.Wall), seconds(r.CPU))
}

// count counts tests by outcome, without their subtests.
func count(tests []result) (passed, failed, skipped int) {
	actions := map[string]int{}
	for _, r := range tests {
		if !r.isSubtest() {
			actions[r.Action]++
		}
	}
	return actions["pass"], actions["fail"], actions["skip"]
}

func (r result) isSubtest() bool { return strings.Contains(r.Test, "/") }
