package records

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/cmd/commands/session"
)

const (
	pipeInterval = 250 * time.Millisecond // An idle member notices a closed pipe within this time.
	writeGrace   = time.Second            // After an interrupt, the output has this time to take the rest.
)

var errClosedOutput = errors.New("the output was closed; records that were not written are not committed")

// endWithOutput ends the session's context when its pipe or its terminal is closed, until stop is called. The
// signals for that would otherwise kill the process, and a dead member keeps its partitions for its whole
// session timeout.
func endWithOutput(s *session.Session) (stop func()) {
	file, isFile := s.Stdout.(*os.File)
	if !isFile {
		return func() {}
	}
	ctx, cancel := context.WithCancelCause(s.Context)
	s.Context = ctx
	// SIGPIPE also comes from broken connections, so it is only kept from killing. The write then fails.
	pipes, hangups := make(chan os.Signal, 1), make(chan os.Signal, 1)
	if signal.Notify(pipes, syscall.SIGPIPE); !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(hangups, syscall.SIGHUP)
	}
	go func() {
		for ticks := time.Tick(pipeInterval); !hasNoReader(file); {
			select {
			case <-ticks:
			case <-hangups:
				cancel(nil)
			case <-ctx.Done():
				return
			}
		}
		cancel(errClosedOutput)
	}()
	return func() {
		cancel(nil)
		signal.Stop(pipes)
		signal.Stop(hangups)
	}
}

// hasNoReader reports whether the other end of a pipe is closed.
func hasNoReader(file *os.File) (isClosed bool) {
	conn, err := file.SyscallConn()
	return err == nil && conn.Control(func(descriptor uintptr) {
		polled := []unix.PollFd{{Fd: int32(descriptor), Events: unix.POLLOUT}}
		_, err := unix.Poll(polled, 0)
		isClosed = err == nil && polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
	}) == nil && isClosed
}

// interruptibleWriter gives up a write when its context ends, since one to a pipe that nobody reads would
// block for ever. After that error, neither the writer nor the bytes may be used again.
type interruptibleWriter struct {
	ctx context.Context
	out io.Writer
}

func (w interruptibleWriter) Write(data []byte) (int, error) {
	written, failed := 0, make(chan error, 1)
	go func() {
		var err error
		written, err = w.out.Write(data)
		failed <- err
	}()
	select {
	case err := <-failed:
		return written, err
	case <-w.ctx.Done():
		return 0, w.ctx.Err()
	}
}
