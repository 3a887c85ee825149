package restarts

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/interop/restarts/history"
)

// host is the process in which all clients of one library run.
type host struct {
	library
	commands   io.Writer
	transcript *log.Logger // of the commands, the events and the library's log

	mu      sync.Mutex // also guards the histories of the clients
	clients map[string]*client
	failure error // the first one
}

// client is a producer, consumer or processor in a host.
type client struct {
	history.Client
	host     *host
	protocol string
}

// startHost starts a host that runs until the test ends, and writes its transcript into the directory logs.
func startHost(t *testing.T, l library, bootstrap, logs string) *host {
	command := l.command(t, hostPrograms, bootstrap)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	file, err := os.Create(filepath.Join(logs, l.name+".log"))
	stdin, err2 := command.StdinPipe()
	stdout, err3 := command.StdoutPipe()
	stderr, err4 := command.StderrPipe()
	if err := errors.Join(err, err2, err3, err4, command.Start()); err != nil {
		t.Fatal(err)
	}
	h := &host{
		library: l, commands: stdin, transcript: log.New(file, "", log.Lmicroseconds), clients: map[string]*client{},
	}
	var logging, running sync.WaitGroup
	logging.Go(func() { h.scan(stderr, history.CheckLog) })
	running.Go(func() {
		defer file.Close()
		h.scan(stdout, h.note)
		logging.Wait()
		h.fail(fmt.Errorf("the process has ended: %v", command.Wait()))
	})
	t.Cleanup(func() {
		if t.Failed() && command.Process.Signal(syscall.SIGQUIT) == nil {
			time.Sleep(time.Second) // The host prints its stacks, which show where a client hangs.
		}
		_ = command.Process.Kill() // fails only when it has ended
		running.Wait()
		t.Logf("%s took %s of CPU time", l.name, command.ProcessState.UserTime()+command.ProcessState.SystemTime())
	})
	return h
}

func (h *host) scan(output io.Reader, check func(line string) error) {
	lines := bufio.NewScanner(output)
	for lines.Scan() {
		h.transcript.Print(lines.Text())
		if err := check(lines.Text()); err != nil {
			h.fail(fmt.Errorf("%w: %q", err, lines.Text()))
		}
	}
	if err := lines.Err(); err != nil {
		h.fail(err)
	}
}

func (h *host) note(line string) error {
	event, rest, _ := strings.Cut(line, " ")
	name, details, _ := strings.Cut(rest, " ")
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.clients[name] == nil {
		return errors.New("the line is no event of a client")
	}
	return h.clients[name].Note(event, details)
}

func (h *host) fail(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failure = cmp.Or(h.failure, fmt.Errorf("%s: %w", h.name, err))
}

func (h *host) send(words ...any) {
	h.transcript.Println(words...)
	if _, err := fmt.Fprintln(h.commands, words...); err != nil {
		h.fail(err)
	}
}

func (c *client) start(rack string) {
	c.host.mu.Lock()
	c.host.clients[c.Name] = c
	c.host.mu.Unlock()
	c.host.send(c.Role, c.Name, c.protocol, rack, c.Source, c.Sink)
}

// await returns when check passes for all clients. It fails the test as soon as one of their hosts has failed.
func (c *cluster) await(what string, clients []*client, check func(*client) error) {
	c.t.Helper()
	c.Until(lab.Patience, what, func(context.Context) (waiting error) {
		var failure error
		for _, one := range clients {
			one.host.mu.Lock()
			failure, waiting = cmp.Or(failure, one.host.failure), errors.Join(waiting, check(one))
			one.host.mu.Unlock()
		}
		return cmp.Or(lab.Permanent(failure), waiting)
	})
}
