package commands

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/creack/pty"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// call is one run of the program.
type call struct {
	command *exec.Cmd
	home    string
}

// chronik prepares a command line for the shared node, as its administrator; options may change that.
func chronik(t testing.TB, arguments ...string) *call {
	t.Helper()
	c := &call{command: exec.CommandContext(bounded(t), program, arguments...), home: t.TempDir()}
	c.command.Env = []string{"HOME=" + c.home, "PATH=" + os.Getenv("PATH"), "TERM=xterm-256color", "CHRONIK_SERVER=" + open}
	c.command.Dir = c.home
	return c
}

// as logs in at the listener that wants it.
func (c *call) as(user, secret string) *call {
	return c.with("CHRONIK_SERVER="+safe, "CHRONIK_USER="+user, "CHRONIK_PASSWORD="+secret)
}

// with adds variables to the environment.
func (c *call) with(variables ...string) *call {
	c.command.Env = append(c.command.Env, variables...)
	return c
}

// reads gives the program something to read.
func (c *call) reads(text string) *call {
	c.command.Stdin = strings.NewReader(text)
	return c
}

// answer is what a run came to.
type answer struct {
	status      int
	out, errors string
}

// run runs the program through pipes, as a script does.
func (c *call) run(t testing.TB) answer {
	t.Helper()
	var out, problems bytes.Buffer
	c.command.Stdout, c.command.Stderr = &out, &problems
	err := c.command.Run()
	if exit := new(exec.ExitError); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	return answer{c.command.ProcessState.ExitCode(), out.String(), problems.String()}
}

// succeeds runs the program and returns what it prints.
func (c *call) succeeds(t testing.TB) string {
	t.Helper()
	got := c.run(t)
	if got.status != 0 {
		t.Fatalf("%s: got status %d, want 0\n%s%s", c.command, got.status, got.out, got.errors)
	}
	return got.out
}

// fails runs the program, which has to end with a status and a message that contains each of some words.
func (c *call) fails(t testing.TB, status int, words ...string) {
	t.Helper()
	got := c.run(t)
	if got.status != status {
		t.Errorf("%s: got status %d, want %d\n%s%s", c.command, got.status, status, got.out, got.errors)
	}
	for _, word := range words {
		if !strings.Contains(got.errors, word) {
			t.Errorf("%s: got %q, want %q in it", c.command, got.errors, word)
		}
	}
}

// decodes runs the program and decodes the JSON that it prints.
func (c *call) decodes(t testing.TB, into any) {
	t.Helper()
	text := c.succeeds(t)
	if err := json.Unmarshal([]byte(text), into); err != nil {
		t.Fatalf("%s: %v in %q", c.command, err, text)
	}
}

// terminal is a program that a person sees and types to.
type terminal struct {
	t       testing.TB
	file    *os.File
	command *exec.Cmd
	done    chan struct{}

	mu     sync.Mutex
	output bytes.Buffer
	grown  chan struct{} // closed when there is more output
}

// atTerminal starts the program at a terminal of so many columns.
func (c *call) atTerminal(t testing.TB, columns uint16) *terminal {
	t.Helper()
	file, err := pty.StartWithSize(c.command, &pty.Winsize{Rows: 40, Cols: columns})
	if err != nil {
		t.Fatal(err)
	}
	s := &terminal{t: t, file: file, command: c.command, done: make(chan struct{}), grown: make(chan struct{})}
	go s.read()
	t.Cleanup(func() { _ = file.Close() })
	return s
}

func (s *terminal) read() {
	defer close(s.done)
	buffer := make([]byte, 4096)
	for {
		n, err := s.file.Read(buffer)
		s.mu.Lock()
		s.output.Write(buffer[:n])
		close(s.grown)
		s.grown = make(chan struct{})
		s.mu.Unlock()
		if err != nil { // the program has ended
			return
		}
	}
}

// types sends keys; "\r" is the enter key and "\x03" is Ctrl-C.
func (s *terminal) types(keys string) {
	s.t.Helper()
	if _, err := s.file.WriteString(keys); err != nil {
		s.t.Fatal(err)
	}
}

// sees waits until the terminal has shown a text, and returns all that it has shown, with escape sequences.
func (s *terminal) sees(text string) string {
	s.t.Helper()
	deadline := time.After(node.Deadline)
	for ended := false; ; {
		s.mu.Lock()
		shown, grown := s.output.String(), s.grown
		s.mu.Unlock()
		if strings.Contains(shown, text) {
			return shown
		}
		if ended {
			s.t.Fatalf("the program ended without showing %q: %q", text, shown)
		}
		select {
		case <-grown:
		case <-s.done:
			ended = true // Its last output may have come since the look above.
		case <-deadline:
			s.t.Fatalf("waited in vain for %q: %q", text, shown)
		}
	}
}

// ends waits for the end of the program and returns its status and all that it has shown.
func (s *terminal) ends() (int, string) {
	s.t.Helper()
	<-s.done
	exit := new(exec.ExitError)
	if err := s.command.Wait(); err != nil && !errors.As(err, &exit) {
		s.t.Fatal(err)
	}
	return s.command.ProcessState.ExitCode(), s.output.String()
}
