package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/coreos/go-systemd/v22/journal"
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

func newSystemdWatchdog(log zerolog.Logger) *systemdWatchdog {
	timeout, err := daemon.SdWatchdogEnabled(false)
	if err != nil {
		log.Warn().Err(err).Msg("systemd gets no watchdog notifications")
	}
	return &systemdWatchdog{every: timeout / notificationsPerTimeout, notify: func() error {
		_, err := daemon.SdNotify(false, daemon.SdNotifyWatchdog)
		return err
	}}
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

// tellSystemd reports a change of the service's state. It does nothing unless systemd has asked for that.
func tellSystemd(log zerolog.Logger, state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Error().Err(err).Str("state", state).Msg("systemd cannot be notified")
	}
}

// journalPriorities has the priority of each level that is no error.
var journalPriorities = map[string]journal.Priority{
	"trace": journal.PriDebug, "debug": journal.PriDebug, "info": journal.PriInfo, "warn": journal.PriWarning,
}

// journalWriter puts its priority in front of each line, as sd-daemon(3) specifies; the journal removes it
// again. zerolog begins a line with its level. Any other line says why the configuration cannot be used.
type journalWriter struct{ to io.Writer }

func (w journalWriter) Write(lines []byte) (int, error) {
	var prefixed []byte
	for line := range bytes.Lines(lines) {
		level, _, _ := bytes.Cut(bytes.TrimPrefix(line, []byte(`{"level":"`)), []byte(`"`))
		priority, known := journalPriorities[string(level)]
		if !known {
			priority = journal.PriErr
		}
		prefixed = fmt.Appendf(prefixed, "<%d>%s", priority, line)
	}
	if _, err := w.to.Write(prefixed); err != nil {
		return 0, err
	}
	return len(lines), nil
}
