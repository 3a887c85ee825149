package smallnode

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/tests/harness/machine"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// How a node is held to so much memory, from the surest way on.
const (
	inCgroup = "a cgroup of its own"
	byWord   = "no cgroup, since nobody gives one here: its resident memory is measured"
)

// serverInMachine is the path of the program in a machine of its own.
const serverInMachine = "/chronik-server"

// server is the path of the program.
var server string

var boot = flag.Bool("machine", false, "where systemd gives no cgroup, boot a Linux for one; needs an idle machine")

func TestMain(m *testing.M) {
	if machine.Inside() {
		server = serverInMachine
		machine.Main(m.Run)
	}
	os.Exit(node.Main(&server, m.Run))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// inMachine runs the calling test in a machine of its own, if there can be one.
func inMachine(t *testing.T) (ran bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 3*node.Deadline)
	defer cancel()
	var log bytes.Buffer
	err := machine.Run(ctx, machine.Options{
		Dir: t.TempDir(), Memory: 2 << 30, Disk: 8 << 30,
		Files: map[string]string{serverInMachine: server},
		Args:  []string{"-test.v", "-test.run=^" + t.Name() + "$"},
		Log:   &log,
	})
	if errors.Is(err, machine.ErrNone) {
		t.Logf("%v\n%s", err, log.String())
		return false
	}
	t.Logf("in a machine of its own:\n%s", log.String())
	if err != nil {
		t.Error(err)
	}
	return true
}

// startSmall starts the program as it is shipped with little memory. In a machine of its own, and where systemd
// runs, it gets a cgroup; it then finds the limit by itself and is killed beyond it. Cgroups that nobody gives
// away belong to whoever made them; there the node is told what it would have found, and its peak is looked at.
func startSmall(t *testing.T, data string, env ...string) (v *victim, way string) {
	t.Helper()
	address, err := node.FreeAddress()
	must(t, err)
	options := node.Options{Binary: server, Data: data, Address: address, Env: []string{
		fmt.Sprint("CHRONIK_LIMITS_STALL_TIME=", node.Deadline), // On a slow machine requests wait long for memory.
	}}
	options.Env = append(options.Env, env...)
	switch {
	case machine.Inside():
		way = inCgroup
		group, err := machine.Cgroup("node", smallMachine)
		must(t, err)
		defer func() { _ = group.Close() }() // it was only read
		options.Start = func(command *exec.Cmd) error {
			command.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(group.Fd())}
			return command.Start()
		}
	case systemdGives():
		way = inCgroup
		options.Start = func(command *exec.Cmd) error {
			scope := scopeOf(smallMachine)
			command.Args = append(scope, command.Args...)
			if command.Path, err = exec.LookPath(scope[0]); err != nil {
				return err
			}
			return command.Start() // it becomes the server, under the same id
		}
	default:
		way = byWord
		// This is what it takes by itself. It comes first, so that a test can replace it.
		options.Env = append([]string{fmt.Sprint("CHRONIK_MEMORY_LIMIT=", smallMachine/10*6)}, options.Env...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), node.Deadline)
	defer cancel()
	process, err := node.Start(ctx, options)
	must(t, err)
	v = &victim{t: t, Process: process}
	t.Cleanup(func() {
		if err := process.Stop(node.Deadline); err != nil && !v.isKilled {
			t.Errorf("stop: %v", err)
		}
	})
	return v, way
}

// systemdGives reports whether systemd makes cgroups here.
func systemdGives() bool {
	scope := scopeOf(smallMachine)
	return exec.Command(scope[0], append(scope[1:], "true")...).Run() == nil
}

// scopeOf returns how systemd is asked to run a command with so much memory.
func scopeOf(bytes int64) []string {
	scope := []string{"systemd-run", "--quiet", "--scope", "-p", fmt.Sprint("MemoryMax=", bytes), "-p", "MemorySwapMax=0"}
	if os.Getuid() != 0 {
		scope = append(scope, "--user")
	}
	return append(scope, "--")
}
