package certs

import (
	"context"
	"errors"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// Hooks that renew certificates send SIGHUP at any time. Here each line that the node logs about its start
// and its stop is answered with one.
func TestSIGHUPDoesNotEndANode(t *testing.T) {
	address, err := node.FreeAddress()
	if err != nil {
		t.Fatal(err)
	}
	pid, reloaded := make(chan int, 1), make(chan struct{}, 100)
	running, err := node.Launch(node.Options{
		Binary: binary, Data: t.TempDir(), Address: address,
		Start: func(command *exec.Cmd) error {
			err := command.Start()
			if err == nil {
				pid <- command.Process.Pid
			}
			return err
		},
		OnLine: func(message string) {
			if message == "chronik has reloaded" {
				reloaded <- struct{}{}
			} else if strings.HasPrefix(message, "chronik is ") {
				id := <-pid
				_ = syscall.Kill(id, syscall.SIGHUP) // The node may have stopped meanwhile.
				pid <- id
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer running.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), node.Deadline)
	defer cancel()
	select {
	case <-reloaded:
	case <-running.Exited():
		t.Fatalf("the node has ended:\n%s", running.Log())
	case <-ctx.Done():
		t.Fatalf("the node has not reloaded:\n%s", running.Log())
	}
	if err := errors.Join(running.Await(ctx), running.Stop(node.Deadline)); err != nil {
		t.Error(err)
	}
	if log := running.Log(); strings.Contains(log, "need a restart") || strings.Contains(log, `"complete":false`) {
		t.Errorf("an unchanged configuration counts as changed:\n%s", log)
	}
}
