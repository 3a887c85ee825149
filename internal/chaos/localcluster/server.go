package localcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/chronik-go/chronik/internal/chaos/process"
)

// Server is one process of a node.
type Server struct {
	*process.Process
	ready chan struct{}
}

// readyMessage is what a node logs when it serves.
const readyMessage = `"message":"chronik is ready"`

// StartServer runs a command line that starts a node, and does not wait until the node serves. The node gets
// the command's Env after Inherited. Its log level must be info or lower.
func StartServer(command *exec.Cmd, options process.Options) (*Server, error) {
	s := &Server{ready: make(chan struct{})}
	isReady, onLine := sync.OnceFunc(func() { close(s.ready) }), options.OnLine
	options.OnLine = func(line string) {
		if onLine != nil {
			onLine(line)
		}
		if strings.Contains(line, readyMessage) {
			isReady()
		}
	}
	environ := slices.DeleteFunc(Inherited(), func(pair string) bool {
		return strings.HasPrefix(pair, "KAFKA_")
	})
	if runtime.GOMAXPROCS(0) > maxCores {
		environ = append(environ, fmt.Sprint("GOMAXPROCS=", maxCores))
	}
	command.Env = append(environ, command.Env...)
	var err error
	s.Process, err = process.Start(command, options)
	return s, err
}

// maxCores hides the cores of a large machine, so that a node has the same budgets and one shard anywhere.
const maxCores = 4

// Inherited returns the environment of this process without Chronik's variables. These may name the data
// directory, the peers or the bucket of a real cluster.
func Inherited() []string {
	return slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return strings.HasPrefix(strings.ToUpper(strings.TrimSpace(pair)), "CHRONIK_") ||
			strings.HasPrefix(pair, "NOTIFY_SOCKET=")
	})
}

// Serves reports whether the server has begun to serve, and has not exited.
func (s *Server) Serves() bool {
	select {
	case <-s.ready:
		return !s.HasExited()
	default:
		return false
	}
}

// Await returns when the server serves. It fails if the server or ctx ends before that.
func (s *Server) Await(ctx context.Context) error {
	select {
	case <-s.ready:
		return nil
	case <-s.Exited():
		return fmt.Errorf("the server ended: %w\n%s", cmp.Or(s.Err(), errors.New("exit status 0")), s.Tail())
	case <-ctx.Done():
		return fmt.Errorf("the server does not serve: %w\n%s", ctx.Err(), s.Tail())
	}
}
