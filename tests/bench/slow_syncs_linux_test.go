package bench

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

func TestMain(m *testing.M) {
	MaybeExecDelayed()
	os.Exit(m.Run())
}

// shell prepares a shell whose $0 is a file to sync. The sync of coreutils calls fdatasync once.
func shell(t *testing.T, script string) *exec.Cmd {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), "sh", "-c", script, file)
	command.Stderr = os.Stderr
	return command
}

func slowly(t *testing.T, delay time.Duration, script string) *exec.Cmd {
	t.Helper()
	command := shell(t, script)
	if err := Start(command, delay); err != nil {
		t.Fatal(err)
	}
	return command
}

func TestSyncsTakeLonger(t *testing.T) {
	const delay = 300 * time.Millisecond
	begun := time.Now()
	if err := slowly(t, delay, "sync -d $0").Wait(); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(begun); took < delay {
		t.Errorf("got a sync within %v, want at least %v", took, delay)
	}
}

// Several syncs wait at the same time, as on a disk that has a queue: none is resumed before all have arrived.
func TestSyncsWaitSideBySide(t *testing.T) {
	const syncs = 20
	held := make(chan func(), syncs)
	command := shell(t, strings.Repeat("sync -d $0 & ", syncs)+"wait")
	if err := startHeld(command, func(resume func()) { held <- resume }); err != nil {
		t.Fatal(err)
	}
	var waiting []func()
	for hung := time.After(node.Deadline); len(waiting) < syncs; {
		select {
		case resume := <-held:
			waiting = append(waiting, resume)
		case <-hung:
			t.Fatalf("got %d waiting syncs, want %d", len(waiting), syncs)
		}
	}
	for _, resume := range waiting {
		resume()
	}
	if err := command.Wait(); err != nil {
		t.Fatal(err)
	}
}

// A process that waits for its sync can be killed, so that a run that is interrupted leaves nothing behind.
func TestSlowedProcessCanBeKilled(t *testing.T) {
	command := slowly(t, time.Hour, "exec sync -d $0")
	if err := command.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := command.Wait(); err == nil || command.ProcessState.Exited() {
		t.Errorf("got %v, want the end of a process that was killed", err)
	}
}

func TestSlowedProgramThatIsNotThere(t *testing.T) {
	if err := Start(exec.Command("/no/such/program"), time.Second); err == nil {
		t.Error("got no error")
	}
}
