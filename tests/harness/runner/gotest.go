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

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

const (
	module = "github.com/chronik-go/chronik/"

	// toolEnvironment saves the compiler and the linker most of their garbage collections. The tests need a
	// collector, because some of them measure memory.
	toolEnvironment = "env GOGC=off GOMEMLIMIT=1500MiB"
	// cachedFlag lets a stage use Go's result cache. The CPU time of each package is then unknown, because
	// -exec turns that cache off.
	cachedFlag = "-cached"
	// execCommand is the command by which go test starts each test binary through the runner.
	execCommand = "exec"
	// cpuPrefix begins the line in which that command prints the CPU time of the test binary.
	cpuPrefix = "runner: CPU time "
	// channelMutexTag makes franz-go use channels as its mutexes. It holds some of them while it waits for a
	// broker, and virtual time stops for good when another goroutine then waits for a sync.Mutex.
	channelMutexTag = "synctests"
	// plainStage shows that a plain go test passes, so it is the only stage that is built without that tag.
	plainStage = "plain"
)

// runTests runs go test on the selected packages, and only on the named tests if the selection has any. A
// stage without packages does nothing, which is the usual case for most stages of make test-changed.
func runTests(out io.Writer, results, name string, flags, selection []string) error {
	packages, tests := splitSelection(selection)
	if len(packages) == 0 {
		return nil
	}
	c := newCollector(out, name)
	c.verbose = slices.Contains(flags, "-v")
	if name != plainStage {
		flags = withTag(flags, channelMutexTag)
	}
	if len(tests) > 0 {
		flags = append([]string{"-run", runPattern(tests)}, flags...)
	}
	var err error
	if root := os.Getenv(resumeVariable); root != "" {
		err = c.resume(root, results, flags, packages)
	} else {
		err = c.goTest(results, flags, packages)
	}
	passed, failed, skipped := count(c.stage.Tests)
	if err == nil && passed+skipped == 0 && len(tests) == 0 && slices.Contains(flags, "-run") {
		err = errors.New("-run matches no test")
	}
	fmt.Fprintf(out, "%s: %d passed, %d failed, %d skipped\n", name, passed, failed, skipped)
	return c.stage.finish(out, results, errors.Join(err, checkPassed(tests, c.stage.Tests)))
}

// withTag adds a build tag to the flags of go test, which obeys only the last -tags.
func withTag(flags []string, tag string) []string {
	flags = slices.Clone(flags)
	value := slices.Index(flags, "-tags") + 1
	if value == 0 || value == len(flags) {
		return append([]string{"-tags", tag}, flags...)
	}
	if !slices.Contains(strings.Split(flags[value], ","), tag) {
		flags[value] += "," + tag
	}
	return flags
}

// goTest runs go test and collects its events. A stage that can be resumed is stored after each package.
func (c *collector) goTest(results string, flags, packages []string) error {
	command, err := goTestCommand(flags, packages)
	if err = errors.Join(err, c.stage.storeUnfinished(results)); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(results, c.stage.Name+".events"))
	if err != nil {
		return err
	}
	events := bufio.NewWriter(file)
	var storeErr error
	err = c.stage.run(command, func(line []byte) {
		fmt.Fprintf(events, "%s\n", line)
		finished := len(c.stage.Packages)
		if c.add(line); c.stage.Hashes != nil && len(c.stage.Packages) > finished {
			storeErr = c.stage.storeUnfinished(results)
		}
	})
	return errors.Join(err, storeErr, events.Flush(), file.Close())
}

func goTestCommand(flags, packages []string) (*exec.Cmd, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	fixed := []string{"test", "-json", "-vet=off", "-toolexec", toolEnvironment}
	if index := slices.Index(flags, cachedFlag); index >= 0 {
		flags = slices.Concat(flags[:index], flags[index+1:])
	} else {
		fixed = append(fixed, "-count=1", "-exec", "'"+self+"' "+execCommand)
	}
	// The packages come before the flags, since go test passes everything after a flag of a test to that test.
	command := exec.Command("go", slices.Concat(fixed, packages, flags)...)
	command.Env = append(os.Environ(), resumeVariable+"=", resultsVariable+"=")
	if slices.Contains(flags, "-race") {
		command.Env = append(command.Env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=50")
	}
	return command, nil
}

// execTestBinary runs a test binary for go test and prints its CPU time, which go test does not report.
func execTestBinary(args []string) error {
	command := exec.Command(args[0], args[1:]...)
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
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
	verbose bool // All output is printed as it comes instead.
	stage   *stage
	pending map[string][]event       // It holds the output events of each running package.
	quiet   map[[2]string]bool       // It holds package and name of each test that has passed or was skipped.
	cpu     map[string]time.Duration // It is indexed by package.
}

func newCollector(out io.Writer, name string) *collector {
	return &collector{
		out: out, stage: &stage{Name: name, Start: time.Now()},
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
	} else if e.Output == longsuite.Advice+"\n" {
		c.stage.LeftOut = append(c.stage.LeftOut, e.Package)
	} else if c.verbose {
		fmt.Fprint(c.out, e.Output)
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
	fmt.Fprintf(c.out, "%s%s %-12s %-44s %s\n", &text, verdict, c.stage.Name, e.Package, c.cost(r))
}

// cost returns the time that a package has taken, or the reason why none of its tests has run.
func (c *collector) cost(r result) string {
	for _, e := range c.pending[r.Package] {
		for _, mark := range []string{"[no tests to run]", "(cached)"} {
			if e.Test == "" && strings.Contains(e.Output, mark) {
				return mark
			}
		}
	}
	if r.CPU == 0 {
		return fmt.Sprintf("%8s", seconds(r.Wall))
	}
	return fmt.Sprintf("%8s, %8s of CPU", seconds(r.Wall), seconds(r.CPU))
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
