package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/raftactor/health"
)

// hungLog blocks all writes until it is closed.
type hungLog chan struct{}

func (w hungLog) Write([]byte) (int, error) {
	<-w
	return 0, io.ErrClosedPipe
}

func TestTheProcessEndsAlthoughItsLogHangs(t *testing.T) {
	for _, want := range []int{exitFailed, exitOK} {
		synctest.Test(t, func(t *testing.T) {
			fake, signals, log := newFakeNode(), make(chan os.Signal, 2), make(hungLog)
			defer close(log)
			var begun time.Time
			fake.onServe = func() {
				if begun = time.Now(); want == exitOK {
					signals <- syscall.SIGTERM
				} else {
					fake.done <- &health.RestartError{Cause: "hangs"}
				}
			}
			status := run(process{
				args: []string{"start"}, environ: []string{"GOGC=100", "GOMEMLIMIT=off"},
				stdout: io.Discard, stderr: log, signals: signals,
				start: func(context.Context, config.Config, zerolog.Logger) (node, error) { return fake, nil },
			})
			if took := time.Since(begun); status != want || took > 2*maxLogWait {
				t.Errorf("got status %d after %v, want %d", status, took, want)
			}
		})
	}
}

func TestSystemdIsNotifiedUnlessTheNodeNeedsARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var count atomic.Int32
		watchdog := &systemdWatchdog{every: time.Second, notify: func() error { count.Add(1); return nil }}
		go watchdog.run(t.Context(), zerolog.Nop())
		expect := func(state string, want int32) {
			t.Helper()
			time.Sleep(10 * time.Second)
			synctest.Wait()
			if got := count.Swap(0); got != want {
				t.Errorf("%s: got %d notifications, want %d", state, got, want)
			}
		}
		expect("starting", 11)
		var hung, live node = &fakeNode{notLive: errors.New("it hangs")}, &fakeNode{}
		watchdog.node.Store(&hung)
		expect("hung", 0)
		watchdog.node.Store(&live)
		expect("live", 10)
	})
}

func TestSystemdWatchdogFollowsItsVariables(t *testing.T) {
	t.Chdir(t.TempDir()) // The length of a socket's path is limited.
	const path = "notify"
	socket, err := net.ListenPacket("unixgram", path)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	with := func(variable string) *systemdWatchdog {
		return newSystemdWatchdog([]string{"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=960000000", variable})
	}
	otherProcess := fmt.Sprint("WATCHDOG_PID=", os.Getpid()+1)
	for _, variable := range []string{otherProcess, "NOTIFY_SOCKET=", "WATCHDOG_USEC=0", "WATCHDOG_USEC=-1"} {
		if with(variable).every != 0 {
			t.Errorf("the watchdog is on with %s", variable)
		}
	}
	watchdog := with(fmt.Sprint("WATCHDOG_PID=", os.Getpid()))
	if err := watchdog.maybeNotify(); err != nil || watchdog.every != 2*time.Minute {
		t.Fatalf("got %v and an interval of %v", err, watchdog.every)
	}
	message := make([]byte, 64)
	if size, _, err := socket.ReadFrom(message); err != nil || string(message[:size]) != "WATCHDOG=1" {
		t.Errorf("got %q, %v", message[:size], err)
	}
}
