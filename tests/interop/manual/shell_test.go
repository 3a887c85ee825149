package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// deadline only catches hangs. It is longer than node.Deadline, because commands download and compile.
const deadline = 15 * time.Minute

// shell runs a reader's commands in an empty directory.
type shell struct {
	t    *testing.T
	dir  string
	env  []string
	jobs []*job // These are the commands that ended with "&".
}

func newShell(t *testing.T) *shell {
	env := slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return strings.HasPrefix(pair, "CHRONIK_") || strings.HasPrefix(pair, "KAFKA_")
	})
	// The profiles of whoever runs the test must not send a command to another cluster.
	profiles := filepath.Join(t.TempDir(), "profiles.toml")
	if err := os.WriteFile(profiles, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	env = append(env, "CHRONIK_PROFILES="+profiles,
		"PATH="+filepath.Dir(server)+":"+os.Getenv("PATH"),
		"JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC") // They save CPU time in a short run.
	return &shell{t: t, dir: t.TempDir(), env: env}
}

// save writes files to the directory.
func (s *shell) save(files map[string]string) {
	s.t.Helper()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o700); err != nil {
			s.t.Fatal(err)
		}
	}
}

// follow saves the files of a recipe, and runs its commands.
func (s *shell) follow(r recipe) {
	s.t.Helper()
	s.save(r.files)
	for _, c := range r.commands {
		if line, background := strings.CutSuffix(c.line, " &"); background {
			s.jobs = append(s.jobs, s.start(line))
		} else {
			s.expect(c, s.run(c.line))
		}
	}
}

func (s *shell) expect(c command, printed string) {
	s.t.Helper()
	if !c.matches(printed) {
		s.t.Fatalf("$ %s\nprints\n%s\nbut the page shows\n%s", c.line, printed, strings.Join(c.output, "\n"))
	}
}

// run returns the standard output of a command that has to succeed.
func (s *shell) run(line string) string {
	s.t.Helper()
	started := s.start(line)
	s.await("the end of "+line, started.ended)
	if started.err != nil {
		s.t.Fatalf("$ %s\n%v\n%s", line, started.err, started.report())
	}
	return readFile(started.stdout)
}

// await polls a condition. It fails at once if a background command has ended.
func (s *shell) await(what string, done func() bool) {
	s.t.Helper()
	for begun := time.Now(); !done(); time.Sleep(50 * time.Millisecond) {
		for _, background := range s.jobs {
			if background.ended() {
				s.t.Fatalf("waiting for %s: %s has ended: %v", what, background.line, background.err)
			}
		}
		if time.Since(begun) > deadline {
			s.t.Fatalf("gave up waiting for %s", what)
		}
	}
}

// job is a command that runs in a process group of its own.
type job struct {
	line           string
	group          int
	stdout, stderr string // These are file names.
	exited         chan struct{}
	err            error // It is set before exited is closed.
}

// start runs a command until the test ends.
func (s *shell) start(line string) *job {
	s.t.Helper()
	logs := s.t.TempDir()
	j := &job{line: line, stdout: logs + "/stdout", stderr: logs + "/stderr", exited: make(chan struct{})}
	// A test that a script has started in the background ignores SIGINT, and its commands would inherit that.
	process := exec.Command("env", "--default-signal=INT", "bash", "-o", "pipefail",
		"-c", `exec >"$1" 2>"$2"; `+line, "bash", j.stdout, j.stderr)
	process.Dir, process.Env = s.dir, s.env
	process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := process.Start(); err != nil {
		s.t.Fatal(err)
	}
	j.group = process.Process.Pid
	go func() {
		// What the command has left behind ends with it.
		j.err = process.Wait()
		j.signal(syscall.SIGKILL)
		close(j.exited)
	}()
	s.t.Cleanup(func() {
		if s.t.Failed() && (!j.ended() || j.err != nil) {
			s.t.Logf("$ %s\n%s", line, j.report())
		}
		j.kill()
	})
	return j
}

func (j *job) ended() bool {
	select {
	case <-j.exited:
		return true
	default:
		return false
	}
}

func (j *job) signal(signal syscall.Signal) {
	if !j.ended() {
		_ = syscall.Kill(-j.group, signal) // It fails only if all processes have ended.
	}
}

func (j *job) kill() {
	j.signal(syscall.SIGKILL)
	<-j.exited
}

func (j *job) report() string { return tail(readFile(j.stdout)) + tail(readFile(j.stderr)) }

// readFile returns the content of a log, which is empty until its command has created it.
func readFile(name string) string {
	text, _ := os.ReadFile(name)
	return string(text)
}

func tail(text string) string { return text[max(0, len(text)-6000):] }

func freeAddress(t *testing.T) string {
	t.Helper()
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	return address
}
