package released

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

const (
	module = "github.com/chronik-go/chronik"
	// workingTree is the root of the module that this package belongs to.
	workingTree = "../../.."
)

var (
	record = flag.String("record", "", "record the sources as this release, the last one of releases.txt")
	tree   = flag.String("tree", workingTree, "with -record: a checkout of the release")
	server = flag.String("server", "", "with -tree: the chronik-server that was built from that checkout")
)

func TestMain(m *testing.M) {
	flag.Parse()
	if err := checkFlags(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	var status int
	if *server == "" {
		status = node.Main(server, m.Run)
	} else {
		status = m.Run()
	}
	if status == 0 && recording() {
		if err := writeChecksums(filepath.Join("testdata", *record)); err != nil {
			fmt.Fprintln(os.Stderr, err)
			status = 1
		}
	}
	os.Exit(status)
}

func checkFlags() error {
	if (*tree != workingTree) != (*server != "") {
		return fmt.Errorf("-tree %s and -server %q must be of the same release: give both or neither", *tree, *server)
	}
	rows, _ := os.ReadFile(releasesFile) // A missing table has no row.
	if all := releaseRow.FindAllSubmatch(rows, -1); recording() && (all == nil || string(all[len(all)-1][1]) != *record) {
		return fmt.Errorf("-record %s: first add that release as the last row of %s", *record, releasesFile)
	}
	if _, err := os.Stat(filepath.Join("testdata", *record, checksumFile)); recording() && err == nil {
		return fmt.Errorf("release %s is recorded already", *record)
	}
	return nil
}

func recording() bool { return *record != "" }

// oneGoCommand keeps parallel tests from compiling the same packages at the same time.
var oneGoCommand sync.Mutex

// goCommand runs the go command in dir and returns its standard output. It uses the build configuration of
// node.Build, so that no package is compiled a second time. Chaos tests take one seed.
func goCommand(t *testing.T, dir string, args ...string) []byte {
	t.Helper()
	oneGoCommand.Lock()
	defer oneGoCommand.Unlock()
	command := exec.CommandContext(t.Context(), "go", args...)
	command.Dir, command.Env = dir, append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-trimpath "+os.Getenv("GOFLAGS"),
		"CHRONIKTEST_SEEDS=1")
	var messages bytes.Buffer
	command.Stderr = &messages
	output, err := command.Output()
	if err != nil {
		t.Fatalf("go %v: %v\n%s%s", args, err, output, &messages)
	}
	return output
}

// buildWith builds the main package of a file below root, as if that file existed with the given text. It returns
// the path of the executable.
//
// go build would link on every call. go run keeps executables in the build cache, so it is told to copy the
// executable instead of running it.
func buildWith(t *testing.T, root, file string, text []byte) string {
	t.Helper()
	root, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	added, overlay, program := filepath.Join(dir, "added.go"), filepath.Join(dir, "overlay.json"), filepath.Join(dir, "program")
	replacements, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(root, file): added}})
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, added, text)
	writeFile(t, overlay, replacements)
	goCommand(t, root, "run", "-overlay", overlay, "-exec", "cp", "./"+filepath.Dir(file), program)
	return program
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func writeFile(t *testing.T, path string, text []byte) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, text, 0o644); err != nil {
		t.Fatal(err)
	}
}

func glob(t *testing.T, pattern ...string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(pattern...))
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// execute runs a program in an empty directory, which is also its home, with no other environment than the given
// one. It returns what the program has printed, and its exit status.
func execute(t *testing.T, program string, environment []string, input string, args ...string) (stdout, stderr []byte, status int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	var output, messages bytes.Buffer
	command := exec.CommandContext(ctx, program, args...)
	command.Dir = t.TempDir()
	command.Env = append([]string{"HOME=" + command.Dir, "TMPDIR=" + command.Dir}, environment...)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), &output, &messages
	if err := command.Run(); command.ProcessState == nil || ctx.Err() != nil {
		t.Fatalf("%s %q: %v\n%s%s", program, args, errors.Join(err, ctx.Err()), &output, &messages)
	}
	return output.Bytes(), messages.Bytes(), command.ProcessState.ExitCode()
}

// mustExecute returns the standard output of a program that has to succeed.
func mustExecute(t *testing.T, program string, environment []string, args ...string) []byte {
	t.Helper()
	stdout, stderr, status := execute(t, program, environment, "", args...)
	if status != 0 {
		t.Fatalf("%s %q: exit status %d\n%s%s", program, args, status, stdout, stderr)
	}
	return stdout
}
