package process

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
)

// cleanupScript runs beside the parent, in a session of its own. Each line of its input lists the process
// groups of that moment. The input ends when the parent ends. It is a shell script, and not this program, so
// that it also outlives a kill of all processes by this program's name. The second rm is for files that a
// dying process has still created.
const cleanupScript = `trap '' HUP INT TERM QUIT
groups=
while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done
rm -rf -- "$1" || { sleep 1; chmod -R u+rwx "$1"; rm -rf -- "$1"; }`

const (
	dirPattern = "chronik-temporary-*"
	// lockName is a file in the directory that is locked as long as the parent runs.
	lockName = "chronik-temporary.lock"
)

// Scope is a temporary directory and the processes that use it. It is safe for concurrent use.
type Scope struct {
	Dir string

	lock    *os.File
	cleanup *exec.Cmd
	groups  io.WriteCloser // is the input of cleanup

	mu        sync.Mutex
	processes []*Process
	closed    bool
}

// NewScope makes a directory below os.TempDir. It first removes those of earlier scopes that a power failure
// or a kill of a whole container has left.
func NewScope() (_ *Scope, err error) {
	removeAbandoned()
	s := new(Scope)
	if s.Dir, err = os.MkdirTemp("", dirPattern); err != nil {
		return nil, fmt.Errorf("make a temporary directory: %w", err)
	}
	if err = s.open(); err != nil {
		_ = s.lock.Close() // It is nil, or protects nothing.
		return nil, errors.Join(fmt.Errorf("prepare the removal of %s: %w", s.Dir, err), os.RemoveAll(s.Dir))
	}
	return s, nil
}

func (s *Scope) open() (err error) {
	if s.Dir, err = filepath.Abs(s.Dir); err != nil {
		return err
	}
	if s.lock, err = os.CreateTemp(s.Dir, ""); err != nil {
		return err
	}
	if err := tryLock(s.lock); err != nil {
		return err
	}
	// The file gets its name last, so that removeAbandoned never sees it unlocked.
	if err := os.Rename(s.lock.Name(), filepath.Join(s.Dir, lockName)); err != nil {
		return err
	}
	s.cleanup = exec.Command("/bin/sh", "-c", cleanupScript, "cleanup", s.Dir)
	s.cleanup.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	s.cleanup.Env = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	if s.groups, err = s.cleanup.StdinPipe(); err != nil {
		return err
	}
	return s.cleanup.Start()
}

func tryLock(file *os.File) error {
	return syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
}

// removeAbandoned removes only directories of this user that have the lock file, unlocked.
func removeAbandoned() {
	dirs, _ := filepath.Glob(filepath.Join(os.TempDir(), dirPattern)) // A strange path matches nothing.
	for _, dir := range dirs {
		info, err := os.Lstat(dir)
		if err != nil || !info.IsDir() || int(info.Sys().(*syscall.Stat_t).Uid) != os.Getuid() {
			continue
		}
		lock, err := os.Open(filepath.Join(dir, lockName))
		if err != nil {
			continue
		}
		if tryLock(lock) == nil {
			_ = os.RemoveAll(dir) // The next scope tries again.
		}
		_ = lock.Close() // It was only read.
	}
}

// add does nothing for a nil Scope, and neither does remove.
func (s *Scope) add(p *Process) error {
	if s == nil {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return errors.New("the run has ended")
	}
	s.processes = append(s.processes, p)
	return s.announce()
}

func (s *Scope) remove(p *Process) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.processes = slices.DeleteFunc(s.processes, func(other *Process) bool { return other == p })
	_ = s.announce() // The next add reports a script that has ended.
}

func (s *Scope) announce() error {
	var line []byte
	for _, p := range s.processes {
		line = fmt.Append(line, p.PID(), " ")
	}
	if _, err := s.groups.Write(append(line, '\n')); err != nil {
		return fmt.Errorf("the process that cleans up %s has ended: %w", s.Dir, err)
	}
	return nil
}

// Close kills the processes and removes the directory.
func (s *Scope) Close() error {
	s.mu.Lock()
	s.closed = true
	running := slices.Clone(s.processes)
	s.mu.Unlock()
	for _, p := range running {
		p.Kill()
	}
	_, _ = s.groups.Close(), s.cleanup.Wait() // RemoveAll does what the script has not done, or says why not.
	return errors.Join(os.RemoveAll(s.Dir), s.lock.Close())
}
