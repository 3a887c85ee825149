//test:race

package process

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

const deadline = time.Minute

func receive[T any](t *testing.T, from <-chan T) (value T) {
	t.Helper()
	select {
	case value = <-from:
	case <-time.After(deadline):
		t.Fatalf("got no %T", value)
	}
	return value
}

// startScript returns when the script has printed its first line.
func startScript(t *testing.T, script string, scope *Scope) *Process {
	lines := make(chan string, 10)
	p, err := Start(exec.Command("/bin/sh", "-c", script), Options{Scope: scope, OnLine: func(line string) { lines <- line }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Kill)
	receive(t, lines)
	return p
}

func TestAStopWaitsForTheProgramBehindAShell(t *testing.T) {
	p := startScript(t, `(trap 'echo saved; exit' TERM; echo ready; while :; do sleep 0.05; done); true`, nil)
	if err := p.Stop(deadline); errors.Is(err, ErrSlowStop) || !strings.HasSuffix(p.Tail(), "saved") {
		t.Errorf("got %v after %q", err, p.Tail())
	}
	if err := p.Signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a signal to an id that may be reused gives %v", err)
	}
}

func TestAProcessThatIgnoresAStopIsKilled(t *testing.T) {
	p := startScript(t, `trap '' TERM; echo ready; sleep 1000`, nil)
	if err := p.Stop(time.Millisecond); !errors.Is(err, ErrSlowStop) || !p.HasExited() {
		t.Errorf("got %v", err)
	}
}

func TestAServiceRestartsUntilItsProcessHasFinished(t *testing.T) {
	scripts, exits := []string{"exit 3", "exit 0"}, make(chan error, 2)
	service := Service{
		Launch: func() (*Process, error) {
			script := scripts[0]
			scripts = scripts[1:]
			return Start(exec.Command("/bin/sh", "-c", script), Options{})
		},
		OnExit: func(err error) bool { exits <- err; return err != nil },
	}
	if err := service.Start(); err != nil {
		t.Fatal(err)
	}
	if first, second := receive(t, exits), receive(t, exits); first == nil || second != nil {
		t.Errorf("got the exits %v and %v", first, second)
	}
}

func TestAScopeRemovesOnlyWhatAnEndedScopeHasLeft(t *testing.T) {
	temporary := t.TempDir()
	t.Setenv("TMPDIR", temporary)
	abandoned, foreign := filepath.Join(temporary, "chronik-temporary-1"), filepath.Join(temporary, "chronik-temporary-2")
	if err := errors.Join(os.Mkdir(abandoned, 0o700), os.Mkdir(foreign, 0o700),
		os.WriteFile(filepath.Join(abandoned, lockName), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	exists := func(path string) bool { _, err := os.Stat(path); return err == nil }
	first, firstErr := NewScope()
	second, secondErr := NewScope()
	if err := errors.Join(firstErr, secondErr); err != nil {
		t.Fatal(err)
	}
	if exists(abandoned) || !exists(foreign) || !exists(first.Dir) {
		t.Errorf("abandoned: %t, foreign: %t, in use: %t", exists(abandoned), exists(foreign), exists(first.Dir))
	}
	p := startScript(t, "echo ready; sleep 1000", first)
	if err := errors.Join(first.Close(), second.Close()); err != nil || !p.HasExited() || exists(first.Dir) {
		t.Errorf("got %v; the process has exited: %t", err, p.HasExited())
	}
}
