package main

import (
	"context"
	"math"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/backoff"
)

// notificationsPerTimeout leaves seven eighths of WatchdogSec for a pause of the process.
const notificationsPerTimeout = 8

// systemdWatchdog tells systemd that the node is live, as sd_notify(3) and sd_watchdog_enabled(3) specify.
type systemdWatchdog struct {
	every  time.Duration // 0 if systemd does not watch this process
	notify func() error
	node   atomic.Pointer[node] // nil while the node starts, which may take any time
}

func newSystemdWatchdog(environ []string) *systemdWatchdog {
	variables := make(map[string]string)
	for _, pair := range environ {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}
	socket, pid := variables["NOTIFY_SOCKET"], variables["WATCHDOG_PID"]
	micros, err := strconv.ParseUint(variables["WATCHDOG_USEC"], 10, 64)
	if err != nil || socket == "" || pid != "" && pid != strconv.Itoa(os.Getpid()) {
		return new(systemdWatchdog)
	}
	every := time.Duration(min(micros, math.MaxUint32)) * time.Microsecond / notificationsPerTimeout
	return &systemdWatchdog{every: every, notify: func() error { return notifySystemd(socket, every) }}
}

// run sends notifications until ctx ends, except while the node is not live.
func (w *systemdWatchdog) run(ctx context.Context, log zerolog.Logger) {
	for failing := false; w.every > 0; {
		err := w.maybeNotify()
		if err != nil && !failing {
			log.Error().Err(err).Msg("systemd gets no watchdog notifications, and will restart the node")
		}
		if failing = err != nil; backoff.Sleep(ctx, w.every) != nil {
			return
		}
	}
}

func (w *systemdWatchdog) maybeNotify() error {
	if running := w.node.Load(); running != nil {
		if err := (*running).Live(); err != nil {
			return err
		}
	}
	return w.notify()
}

// notifySystemd connects anew each time, since systemd may have been restarted.
func notifySystemd(socket string, timeout time.Duration) error {
	conn, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer conn.Close()
	if err := conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	_, err = conn.Write([]byte("WATCHDOG=1"))
	return err
}
