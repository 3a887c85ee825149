package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/chronik-go/chronik/internal/chaos/localcluster"
)

// Node is one server: its addresses, its data directory and its latest process.
type Node struct {
	*localcluster.Node

	cluster *Cluster
	process *localcluster.Server // the last one that was started
	frozen  bool

	wasKilled atomic.Bool

	mu      sync.Mutex
	entries []Entry // of all its processes
}

// Launch starts the node without waiting until it is ready, and returns the start time.
func (n *Node) Launch() time.Time {
	n.cluster.t.Helper()
	begun := time.Now()
	process, err := n.Node.Launch()
	if err != nil {
		n.cluster.t.Fatalf("node %d: %v", n.ID, err)
	}
	n.process, n.frozen = process, false
	return begun
}

// AwaitReady returns when the node serves.
func (n *Node) AwaitReady() {
	n.cluster.t.Helper()
	ctx, cancel := context.WithTimeout(n.cluster.t.Context(), Patience)
	defer cancel()
	if err := n.process.Await(ctx); err != nil {
		n.cluster.t.Fatalf("node %d: %v", n.ID, err)
	}
}

// Start starts the node and returns when it serves.
func (n *Node) Start() {
	n.cluster.t.Helper()
	n.Launch()
	n.AwaitReady()
}

// Running reports whether the process lives and is not frozen.
func (n *Node) Running() bool { return n.process != nil && !n.frozen && !n.process.HasExited() }

// Kill ends the process with SIGKILL.
func (n *Node) Kill() {
	n.wasKilled.Store(true)
	n.process.Kill()
}

// Stop sends SIGTERM, and fails the test unless the node shuts down cleanly.
func (n *Node) Stop() {
	n.cluster.t.Helper()
	if err := n.process.Stop(Patience); err != nil {
		n.cluster.t.Fatalf("stop node %d: %v\n%s", n.ID, err, n.process.Tail())
	}
}

// Terminate sends SIGTERM, and does not wait.
func (n *Node) Terminate() {
	n.cluster.t.Helper()
	n.signal(syscall.SIGTERM)
}

// AwaitEnd returns when the process has ended by itself.
func (n *Node) AwaitEnd() {
	n.cluster.t.Helper()
	n.cluster.Until(Patience, fmt.Sprintf("the end of node %d", n.ID), func(context.Context) error {
		if n.Running() {
			return errors.New("it runs")
		}
		return nil
	})
}

// Ended waits for the process to exit and describes the result, such as "exit status 1".
func (n *Node) Ended() string {
	<-n.process.Exited()
	return fmt.Sprint(n.process.Err())
}

// Freeze suspends the process with SIGSTOP. Its sockets stay open and accept data until their buffers are
// full.
func (n *Node) Freeze() {
	n.cluster.t.Helper()
	n.signal(syscall.SIGSTOP)
	// Until the last thread has taken notice, the others go on.
	if err := unix.Waitid(unix.P_PID, n.PID(), nil, unix.WSTOPPED, nil); err != nil {
		n.cluster.t.Fatalf("node %d does not stop: %v", n.ID, err)
	}
	n.frozen = true
}

// Thaw resumes a frozen process.
func (n *Node) Thaw() {
	n.cluster.t.Helper()
	n.signal(syscall.SIGCONT)
	n.frozen = false
}

func (n *Node) signal(signal syscall.Signal) {
	n.cluster.t.Helper()
	if err := n.process.Signal(signal); err != nil {
		n.cluster.t.Fatalf("node %d: send %s: %v", n.ID, signal, err)
	}
}

// PID is the id of the process.
func (n *Node) PID() int { return n.process.PID() }

// Wipe removes the data of a node that does not run.
func (n *Node) Wipe() {
	n.cluster.t.Helper()
	if n.Running() {
		n.cluster.t.Fatalf("node %d runs; its data cannot be removed", n.ID)
	}
	if err := os.RemoveAll(n.Data); err != nil {
		n.cluster.t.Fatal(err)
	}
}

// Segments are the log files of a partition on this node, in the order of their offsets.
func (n *Node) Segments(partition string) ([]string, error) {
	files, err := filepath.Glob(filepath.Join(n.Data, "topics", partition, "*.log"))
	slices.Sort(files) // the names are offsets with leading zeros
	return files, err
}

// Command runs a subcommand of the server's binary with the configuration of this node, where the node runs.
func (n *Node) Command(arguments ...string) (string, error) {
	ctx, cancel := context.WithTimeout(n.cluster.t.Context(), Patience)
	defer cancel()
	command := exec.CommandContext(ctx, n.Program(), append(arguments, "--config", n.Config)...)
	output, err := command.CombinedOutput()
	return string(output), err
}
