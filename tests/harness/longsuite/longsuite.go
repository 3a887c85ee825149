package longsuite

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Advice is the message for tests that are left out.
const Advice = "this is a long suite: add -run PATTERN or -timeout 1h, or use make verify"

// defaultTimeout is the value that go test passes when the command line has no -timeout.
const defaultTimeout = 10 * time.Minute

// Main calls run if the suite was requested, and returns the exit status. Call it from TestMain.
func Main(run func() int) int {
	if Requested() {
		return run()
	}
	// The go command recognizes the second line, and marks the result of the package.
	fmt.Println(Advice + "\ntesting: warning: no tests to run")
	return 0
}

// Requested reports whether the command line asks for long tests.
func Requested() bool {
	if !flag.Parsed() {
		flag.Parse()
	}
	return requested(flag.CommandLine)
}

func requested(flags *flag.FlagSet) bool {
	found := flags.Lookup("test.timeout").Value.String() != defaultTimeout.String()
	flags.Visit(func(given *flag.Flag) {
		name, standard := strings.CutPrefix(given.Name, "test.")
		found = found || !standard || slices.Contains([]string{"run", "bench", "list"}, name)
	})
	return found
}
