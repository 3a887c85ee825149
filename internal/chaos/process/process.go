package process

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// longestLine is room for a stack trace in one line of JSON. A longer line is split.
	longestLine = 1 << 20
	// tailLines is how much of the output Tail returns.
	tailLines = 20
	// drainTime bounds the wait for the last output, which a descendant outside the group can hold open.
	drainTime = 5 * time.Second
)

// Options say how to run a command.
type Options struct {
	// Scope, if set, ends the process when it is closed.
	Scope *Scope
	// OnLine, if set, hears each line of the standard error, and of the standard output unless the command has
	// a writer for that. The process waits while OnLine runs.
	OnLine func(line string)
	// Start, if set, takes the place of command.Start, to start the process in a namespace, for example.
	Start func(command *exec.Cmd) error
}

// Process is a child process with its descendants. It is safe for concurrent use.
type Process struct {
	command *exec.Cmd
	drained chan struct{} // is closed at the end of the output
	killed  chan struct{}
	exited  chan struct{}
	err     error // is read after exited

	mu       sync.Mutex
	stopping bool // It has been told to end.
	gone     bool // The id of the group may belong to somebody else by now.
	tail     []string
}

// Start starts a command. It sets the command's standard error and process attributes.
func Start(command *exec.Cmd, options Options) (*Process, error) {
	output, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer input.Close()
	if command.Stderr = input; command.Stdout == nil {
		command.Stdout = input
	}
	command.SysProcAttr, command.WaitDelay = attributes(), drainTime
	if options.Start == nil {
		options.Start = (*exec.Cmd).Start
	}
	if err := options.Start(command); err != nil {
		return nil, errors.Join(err, output.Close())
	}
	p := &Process{
		command: command, drained: make(chan struct{}), killed: make(chan struct{}), exited: make(chan struct{}),
	}
	err = options.Scope.add(p)
	go p.read(output, options.OnLine)
	go p.wait(output, options.Scope)
	if err != nil {
		p.Kill()
		return nil, err
	}
	return p, nil
}

func (p *Process) read(output *os.File, onLine func(string)) {
	defer close(p.drained)
	for reader := bufio.NewReaderSize(output, longestLine); ; {
		bytes, _, err := reader.ReadLine()
		if err != nil {
			return
		}
		line := string(bytes)
		p.mu.Lock()
		p.tail = append(slices.Delete(p.tail, 0, max(0, len(p.tail)+1-tailLines)), line)
		p.mu.Unlock()
		if onLine != nil {
			onLine(line)
		}
	}
}

// wait kills the descendants when the leader of the group has ended. During an orderly stop it first lets
// them finish, because a shell exits at once at the signal that its program is still handling.
func (p *Process) wait(output *os.File, scope *Scope) {
	p.err = p.command.Wait()
	// The id of an empty group can be reused, and a descendant outside the group can hold the output open.
	for p.WasEnded() && !isClosed(p.drained) && !isClosed(p.killed) && syscall.Kill(-p.PID(), 0) == nil {
		select {
		case <-p.drained:
		case <-p.killed:
		case <-time.After(10 * time.Millisecond):
		}
	}
	p.mu.Lock()
	_ = syscall.Kill(-p.PID(), syscall.SIGKILL) // It fails if there is no descendant.
	p.gone = true
	p.mu.Unlock()
	scope.remove(p)
	late := time.AfterFunc(drainTime, func() { _ = output.Close() }) // That ends read.
	<-p.drained
	late.Stop()
	_ = output.Close() // Nothing is lost if that fails.
	close(p.exited)
}

// PID is the id of the process and of its group.
func (p *Process) PID() int { return p.command.Process.Pid }

// Signal sends a signal to the group. It fails only when the process has ended.
func (p *Process) Signal(signal syscall.Signal) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.gone {
		return os.ErrProcessDone
	}
	if signal == syscall.SIGTERM || signal == syscall.SIGKILL {
		p.stopping = true
	}
	if signal == syscall.SIGKILL && !isClosed(p.killed) {
		close(p.killed)
	}
	return syscall.Kill(-p.PID(), signal)
}

// WasEnded reports whether Signal has sent SIGTERM or SIGKILL.
func (p *Process) WasEnded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stopping
}

// Kill sends SIGKILL and waits until the process is gone.
func (p *Process) Kill() {
	_ = p.Signal(syscall.SIGKILL) // It has ended if that fails.
	<-p.exited
}

// ErrSlowStop is wrapped by the error of Stop for a process that had to be killed.
var ErrSlowStop = errors.New("it has not stopped")

// Stop sends SIGTERM, and returns how the process has exited. It kills a process that takes too long.
func (p *Process) Stop(within time.Duration) error {
	err := p.Signal(syscall.SIGTERM)
	select {
	case <-p.exited:
		return errors.Join(err, p.err)
	case <-time.After(within):
		p.Kill()
		return fmt.Errorf("%w within %v", ErrSlowStop, within)
	}
}

// Exited is closed once the process has ended and its output is read.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// HasExited reports whether Exited is closed.
func (p *Process) HasExited() bool { return isClosed(p.exited) }

// Err returns how the process has ended. Call it after Exited.
func (p *Process) Err() error { return p.err }

// Tail returns the last lines of the output.
func (p *Process) Tail() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.tail, "\n")
}

func isClosed(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}
