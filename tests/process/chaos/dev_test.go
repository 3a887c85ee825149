package chaos

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/node"
)

// command is a running call of the server with a temporary directory of its own.
type command struct {
	*exec.Cmd
	t      *testing.T
	dir    string
	output *bufio.Reader // has the standard output and the standard error
}

func newCommand(t *testing.T, arguments ...string) *command {
	ctx, cancel := context.WithTimeout(t.Context(), 5*node.Deadline)
	t.Cleanup(cancel)
	c := &command{Cmd: exec.CommandContext(ctx, server, arguments...), t: t, dir: t.TempDir()}
	c.Env = append(os.Environ(), "TMPDIR="+c.dir)
	return c
}

func (c *command) start() {
	output, err := c.StdoutPipe()
	if c.Stderr = c.Stdout; err == nil {
		err = c.Start()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	c.output = bufio.NewReader(output)
}

// awaitLine returns the submatches of the next line that matches.
func (c *command) awaitLine(pattern string) []string {
	c.t.Helper()
	for {
		line, err := c.output.ReadString('\n')
		if match := regexp.MustCompile(pattern).FindStringSubmatch(line); match != nil {
			return match
		}
		if c.t.Log(line); err != nil {
			c.t.Fatalf("no line matches %s: %v", pattern, err)
		}
	}
}

func (c *command) end(signal syscall.Signal) error {
	if err := c.Process.Signal(signal); err != nil {
		c.t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, c.output)
	return c.Wait()
}

func await(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(node.Deadline); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

func (c *command) awaitEmptyDir() {
	c.t.Helper()
	await(c.t, "the removal of all files", func() bool {
		left, err := os.ReadDir(c.dir)
		return err == nil && len(left) == 0
	})
}

// hasEnded also counts a zombie, which a container without an init process keeps.
func hasEnded(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return syscall.Kill(pid, 0) != nil || strings.Contains(string(status), ") Z ")
}

func TestDevServesAndLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGINT, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			c, realData := newCommand(t, "dev", "--json"), t.TempDir()
			c.Env = append(c.Env, "CHRONIK_DATA_DIR="+realData)
			c.start()
			var cluster struct {
				Bootstrap string
				Nodes     []struct {
					Kafka string
					PID   int
				}
			}
			if err := json.Unmarshal([]byte(c.awaitLine(`^\{.*`)[0]), &cluster); err != nil || len(cluster.Nodes) != 3 {
				t.Fatalf("got %+v and %v", cluster, err)
			}
			write := exec.CommandContext(t.Context(), server, "write", "greetings", "--server", cluster.Bootstrap)
			write.Stdin = strings.NewReader("hello\n")
			if output, err := write.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			if err := syscall.Kill(cluster.Nodes[1].PID, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
			cluster.Nodes[1].PID, _ = strconv.Atoi(c.awaitLine(`Node 2 serves again, as process (\d+)`)[1])
			if err := c.end(signal); (err == nil) != (signal == syscall.SIGINT) {
				t.Errorf("the command has ended with %v", err)
			}
			c.awaitEmptyDir()
			for _, n := range cluster.Nodes {
				await(t, "the end of the node at "+n.Kafka, func() bool { return hasEnded(n.PID) })
			}
			if written, _ := os.ReadDir(realData); len(written) > 0 {
				t.Errorf("the directory of CHRONIK_DATA_DIR has %v", written)
			}
		})
	}
}

func TestDevRefusesAPortThatIsInUse(t *testing.T) {
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	c := newCommand(t, "dev", "--nodes=1", "--port", port)
	if output, err := c.CombinedOutput(); err == nil || !strings.Contains(string(output), port) {
		t.Errorf("got %v: %s", err, output)
	}
	c.awaitEmptyDir()
}
