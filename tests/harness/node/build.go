package node

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/chronik-go/chronik/tests/harness/longsuite"
)

const server = "github.com/chronik-go/chronik/cmd/chronik-server"

// Main provides the server binary, runs the tests and returns their exit status. Call it from TestMain. The
// path of the binary goes to the variable that binary points to. Such tests are a long suite, which a plain
// go test leaves out.
func Main(binary *string, run func() int) int {
	return longsuite.Main(func() int { return buildAndRun(binary, run) })
}

func buildAndRun(binary *string, run func() int) int {
	if err := disableResultCache(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	dir, err := os.MkdirTemp("", "chronik-test-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer func() { _ = os.RemoveAll(dir) }() // A leftover in the temporary directory does no harm.
	*binary = filepath.Join(dir, "chronik-server")
	if err := Build(*binary); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return run()
}

// Build writes the server of the working tree to path, with the race detector if the caller runs with it.
//
// Unlike go build, go run keeps the executable in the build cache. All test packages therefore share one
// compilation and one link, and none of them can get a binary of older sources.
func Build(path string) error {
	build := exec.Command("go", "run", "-trimpath", fmt.Sprintf("-race=%t", Race), "-exec", "cp", server, path)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if Race {
		build.Env = append(build.Env, "CGO_ENABLED=1")
	}
	if messages, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build the server: %w\n%s", err, messages)
	}
	return nil
}

// disableResultCache keeps go test from caching the result of this test binary. The cache knows only the
// packages that a test imports, so it would report a pass after the server has changed. It stores no result
// for a binary that has not written the log of the files that it opened.
func disableResultCache() error {
	return flag.Set("test.testlogfile", "")
}
