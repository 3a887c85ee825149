package chaos

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"time"

	"github.com/chronik-go/chronik/internal/chaos/process"
	"github.com/chronik-go/chronik/internal/spelling"
)

// maxHookBytes bounds what the commands of --result and --sent print.
const maxHookBytes = 256 << 20

// startHook starts one of the user's shell commands. stdout is nil if all its output is for onLine.
func (r *run) startHook(
	script string, stdout io.Writer, onLine func(string), variables ...string,
) (*process.Process, error) {
	command := exec.Command("/bin/sh", "-c", script)
	command.Env, command.Stdout = r.environment(r.cluster.Seeds(), variables...), stdout
	return process.Start(command, process.Options{Scope: r.cluster.Scope, OnLine: onLine})
}

// awaitHook returns an error with the end of the output unless the command succeeds in time.
func (r *run) awaitHook(flag string, hook *process.Process) error {
	select {
	case <-hook.Exited():
	case <-r.ctx.Done():
		hook.Kill()
		return r.ctx.Err()
	case <-time.After(r.Patience):
		hook.Kill()
		return fmt.Errorf("the command of %s has not ended within %v, which is --patience", flag, r.Patience)
	}
	if hook.Err() == nil {
		return nil
	}
	err := fmt.Errorf("the command of %s has failed: %w", flag, hook.Err())
	if tail := hook.Tail(); tail != "" {
		err = fmt.Errorf("%w\n%s", err, tail)
	}
	return err
}

// runHook runs a command whose output goes to the timeline. It does nothing for an empty script.
func (r *run) runHook(flag, script string, variables ...string) error {
	if script == "" {
		return nil
	}
	hook, err := r.startHook(script, nil, r.output(flag), variables...)
	if err != nil {
		return err
	}
	return r.awaitHook(flag, hook)
}

// readHook returns the lines that a command prints.
func (r *run) readHook(flag, script string) ([]record, error) {
	var output limitedBuffer
	hook, err := r.startHook(script, &output, nil)
	if err != nil {
		return nil, err
	}
	if err := r.awaitHook(flag, hook); output.isFull {
		return nil, fmt.Errorf("the command of %s prints more than %d MiB", flag, maxHookBytes>>20)
	} else if err != nil {
		return nil, err
	}
	return splitLines(&output.buffer, "")
}

type limitedBuffer struct {
	buffer bytes.Buffer
	isFull bool
}

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.isFull = b.isFull || b.buffer.Len()+len(p) > maxHookBytes; b.isFull {
		return 0, io.ErrShortWrite
	}
	return b.buffer.Write(p)
}

// runOwnFault runs a command of --fault. One that fails by itself ends the run, because its fault may never
// have happened.
func (s step) runOwnFault() (*fault, error) {
	script := s.Fault[s.Number("command", 0, len(s.Fault)-1)]
	if s.Step <= len(s.Fault) {
		script = s.Fault[s.Step-1]
	}
	hook, err := s.startHook(script, nil, s.output("--fault"))
	if err != nil {
		s.abort(fmt.Errorf("start the command of --fault: %w", err))
		return nil, err
	}
	return s.outage(func() {
		if hook.HasExited() {
			if err := s.awaitHook("--fault", hook); err != nil {
				s.abort(err)
			}
		} else if err := hook.Stop(stopTime); errors.Is(err, process.ErrSlowStop) {
			s.abort(fmt.Errorf("the command of --fault has got SIGTERM, and %w", err))
		}
	}, "run %.60s", spelling.ShellWord(script)), nil
}
