package main

import (
	"context"
	"errors"
	"fmt"
	"io"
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
	notifications := listenAsSystemd(t)
	t.Setenv("WATCHDOG_USEC", "960000000")
	t.Setenv("WATCHDOG_PID", fmt.Sprint(os.Getpid()+1))
	if newSystemdWatchdog(zerolog.Nop()).every != 0 {
		t.Error("the watchdog of another process is on")
	}
	t.Setenv("WATCHDOG_PID", fmt.Sprint(os.Getpid()))
	watchdog := newSystemdWatchdog(zerolog.Nop())
	if err := watchdog.maybeNotify(); err != nil || watchdog.every != 2*time.Minute {
		t.Fatalf("got %v and an interval of %v", err, watchdog.every)
	}
	notifications.expect("WATCHDOG=1")
}
