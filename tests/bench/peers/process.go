//go:build linux

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	stats "github.com/chronik-go/chronik/tests/bench"
)

// process is a broker that can be started again on the same addresses and data.
type process struct {
	program   string
	args      []string
	env       []string
	log       string        // file with its output, across restarts
	syncDelay time.Duration // added to each fsync
	command   *exec.Cmd
}

func (p *process) start() error {
	output, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer output.Close()
	p.command = exec.Command(p.program, p.args...)
	p.command.Env = append(os.Environ(), p.env...)
	p.command.Stdout, p.command.Stderr = output, output
	// The process must not outlive the harness.
	p.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// The floor exits when its standard input closes.
	if _, err := p.command.StdinPipe(); err != nil {
		return err
	}
	return stats.Start(p.command, p.syncDelay)
}

func (p *process) pid() int { return p.command.Process.Pid }

// kill ends the process as a crash would.
func (p *process) kill() {
	if p.command == nil || p.command.Process == nil {
		return
	}
	_ = p.command.Process.Kill() // it may have ended by itself
	_ = p.command.Wait()         // with the signal as its error
}

// stop shuts the process down with SIGTERM and waits for it.
func (p *process) stop() error {
	if err := p.command.Process.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return p.command.Wait()
}

// usage is what the operating system has counted for some processes.
type usage struct {
	cpu     time.Duration
	written int64
	peak    int64         // resident memory of the largest
	client  time.Duration // CPU of the client, where it was counted
}

func usageOf(processes []*process) (usage, error) {
	var sum usage
	for _, p := range processes {
		cpu, err := stats.CPU(p.pid())
		if err != nil {
			return sum, err
		}
		written, err := stats.Written(p.pid())
		if err != nil {
			return sum, err
		}
		peak, err := stats.PeakRSS(p.pid())
		if err != nil {
			return sum, err
		}
		sum.cpu += cpu
		sum.written += written
		sum.peak = max(sum.peak, peak)
	}
	return sum, nil
}

// usageDuring runs f and returns what the processes used until they were idle again. Work after the last
// response, such as a checkpoint, belongs to the run.
func usageDuring(processes []*process, f func() (client time.Duration, err error)) (usage, error) {
	for _, p := range processes {
		if err := stats.ResetPeak(p.pid()); err != nil {
			return usage{}, err
		}
	}
	before, err := usageOf(processes)
	if err != nil {
		return usage{}, err
	}
	client, err := f()
	if err != nil {
		return usage{}, err
	}
	if err := awaitQuiet(processes); err != nil {
		return usage{}, err
	}
	after, err := usageOf(processes)
	after.cpu -= before.cpu
	after.written -= before.written
	after.client = client
	return after, err
}

const (
	// Processes are quiet when they use less than a tenth of a core for quietPeriod.
	quietPeriod  = 200 * time.Millisecond
	maxQuietWait = 3 * time.Second
	// replicaDeletionWait is how much longer a broker gets for each replica of a deleted topic.
	replicaDeletionWait = 5 * time.Millisecond
)

func awaitQuiet(processes []*process) error { return awaitQuietFor(processes, maxQuietWait) }

func awaitQuietFor(processes []*process, most time.Duration) error {
	ticker := time.NewTicker(quietPeriod)
	defer ticker.Stop()
	before, err := usageOf(processes)
	for begun := time.Now(); err == nil && time.Since(begun) < most; {
		<-ticker.C
		var now usage
		if now, err = usageOf(processes); now.cpu-before.cpu <= quietPeriod/10 {
			break
		}
		before = now
	}
	return err
}

// client is a load program that runs in the background and prints lines of JSON.
type client struct {
	command *exec.Cmd
	stdin   io.WriteCloser
	stdout  *bufio.Reader
}

func spawn(program string, args ...any) (*client, error) {
	c := &client{command: exec.Command(program, toStrings(args)...)}
	c.command.Stderr = os.Stderr
	c.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	var err error
	if c.stdin, err = c.command.StdinPipe(); err != nil {
		return nil, err
	}
	stdout, err := c.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	c.stdout = bufio.NewReader(stdout)
	return c, c.command.Start()
}

// readResult decodes the client's next line into output.
func (c *client) readResult(output any) error {
	text, err := c.stdout.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(text, output)
	}
	if err != nil {
		return fmt.Errorf("%v: %w", c.command.Args[1:], err)
	}
	return nil
}

// flood has a client that runs the command phases flood for a duration.
func (c *client) flood(ctx context.Context, duration time.Duration) (stats.Throughput, error) {
	return c.ask(ctx, duration)
}

// ask sends a line to a client that floods on demand, and returns its result.
func (c *client) ask(ctx context.Context, words ...any) (moved stats.Throughput, err error) {
	defer context.AfterFunc(ctx, func() { _ = c.command.Process.Kill() })() // It may have ended by itself.
	if _, err := fmt.Fprintln(c.stdin, words...); err != nil {
		return moved, err
	}
	err = c.readResult(&moved)
	return moved, err
}

func (c *client) stop() {
	_ = c.command.Process.Kill() // it may have ended by itself
	_ = c.command.Wait()         // the exit status does not matter
}

// runClient runs a load program to completion, and decodes its result into output unless that is nil.
func runClient(ctx context.Context, output any, program string, args ...any) error {
	_, err := runClientTimed(ctx, output, program, args...)
	return err
}

// runClientTimed is like runClient, and also returns the program's CPU time.
func runClientTimed(ctx context.Context, output any, program string, args ...any) (time.Duration, error) {
	command := exec.CommandContext(ctx, program, toStrings(args)...)
	command.Stderr = os.Stderr
	text, err := command.Output()
	if err == nil && output != nil {
		err = json.Unmarshal(text, output)
	}
	if err != nil {
		return 0, fmt.Errorf("%s %v: %w", filepath.Base(program), toStrings(args), err)
	}
	return command.ProcessState.UserTime() + command.ProcessState.SystemTime(), nil
}

func toStrings(args []any) []string {
	all := make([]string, len(args))
	for i, arg := range args {
		all[i] = fmt.Sprint(arg)
	}
	return all
}
