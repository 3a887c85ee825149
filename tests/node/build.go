package node

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Main provides the server binary, runs the tests and returns their exit status. Call it from TestMain. The path
// of the binary goes to the variable that binary points to.
func Main(binary *string, run func() int) int {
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
// The server is listed as a tool in go.mod, because Go keeps the executables of tools in its build cache. All test
// packages therefore share one compilation and one link, and none of them can get a binary of older sources.
func Build(path string) error {
	locate := exec.Command("go", "tool", "-n", "chronik-server")
	locate.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath")
	if Race {
		locate.Env = append(os.Environ(), "CGO_ENABLED=1", "GOFLAGS=-trimpath -race")
	}
	var messages bytes.Buffer
	locate.Stderr = &messages
	cached, err := locate.Output()
	if err != nil {
		return fmt.Errorf("build the server: %w\n%s", err, &messages)
	}
	program, err := os.ReadFile(strings.TrimSpace(string(cached)))
	if err != nil {
		return fmt.Errorf("read the server from the build cache: %w", err)
	}
	return os.WriteFile(path, program, 0o755)
}

// disableResultCache keeps go test from caching the result of this test binary. The cache knows only the packages
// that a test imports, so it would report a pass after the server has changed. It stores no result for a binary
// that has not written the log of the files that it opened.
func disableResultCache() error {
	flag.Parse()
	return flag.Set("test.testlogfile", "")
}
