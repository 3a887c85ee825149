package hostile

import (
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/chronik-go/chronik/tests/harness/idle"
	"github.com/chronik-go/chronik/tests/harness/node"
)

// order is what the process of the attackers is told. It answers each with the actions of the present assault.
type order struct {
	Add  map[string]int // more attackers, by the names of attacks
	End  bool           // close all connections; the next order begins a new assault
	Idle bool           // from now on, run only when no other process wants to
}

// attackProcess is the process of the attackers. They have one of their own, so that their descriptors, goroutines and
// memory do not count as the broker's.
type attackProcess struct {
	t       testing.TB
	command *exec.Cmd
	orders  *json.Encoder
	reports *json.Decoder
}

// startAttackProcess starts the process. It attacks when it is ordered to, and ends with the test.
func startAttackProcess(t testing.TB, address string) *attackProcess {
	t.Helper()
	program, err := os.Executable()
	must(t, err)
	h := &attackProcess{t: t, command: exec.Command(program)}
	h.command.Env = append(os.Environ(), hordeOf+"="+address, "GOMAXPROCS=1", "GOGC=1000")
	h.command.Stderr = os.Stderr
	h.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	stdin, err := h.command.StdinPipe()
	must(t, err)
	stdout, err := h.command.StdoutPipe()
	must(t, err)
	h.orders, h.reports = json.NewEncoder(stdin), json.NewDecoder(stdout)
	must(t, h.command.Start())
	t.Cleanup(func() {
		h.kill()
		_ = h.command.Wait() // Its error is the signal.
	})
	return h
}

func (h *attackProcess) kill() { _ = h.command.Process.Kill() } // It fails only when the process has ended.

// add returns when so many more connections of each kind are open.
func (h *attackProcess) add(kinds map[string]int) { h.obey(order{Add: kinds}) }

// done returns how many actions the attackers of each kind have done so far.
func (h *attackProcess) done() map[string]int { return h.obey(order{}) }

// end closes all connections and returns the actions that were done on them.
func (h *attackProcess) end() map[string]int { return h.obey(order{End: true}) }

func (h *attackProcess) obey(o order) (actions map[string]int) {
	h.t.Helper()
	late := time.AfterFunc(node.Deadline, h.kill)
	defer late.Stop()
	must(h.t, h.orders.Encode(o))
	if err := h.reports.Decode(&actions); err != nil {
		h.t.Fatalf("the attackers have failed, or did not carry out %+v within %v: %v", o, node.Deadline, err)
	}
	return actions
}

// runAttackProcess is the main function of the process.
func runAttackProcess(address string, orders io.Reader, reports io.Writer) error {
	in, out := json.NewDecoder(orders), json.NewEncoder(reports)
	a := newAssault(distant.DialContext, address)
	for {
		var o order
		if err := in.Decode(&o); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if o.Idle {
			if err := idle.Become(); err != nil {
				return err
			}
		}
		a.add(o.Add)
		if o.End {
			a.end()
		}
		if err := out.Encode(a.done()); err != nil {
			return err
		}
		if o.End {
			a = newAssault(distant.DialContext, address)
		}
	}
}

// distant dials with the segment size and the receive buffer that a client on another machine would have. With those
// of loopback, each socket would let the kernel hold megabytes of replies.
var distant = net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
	const segment, buffer = 1460, 8 << 10
	var err error
	controlErr := raw.Control(func(fd uintptr) {
		err = errors.Join(syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, segment),
			syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, buffer))
	})
	return errors.Join(controlErr, err)
}}
