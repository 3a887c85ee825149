package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console/pages"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/cmd/commands/kubernetes"
	checks "github.com/chronik-go/chronik/cmd/commands/settings"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/health"
)

// node is a running broker, as much of it as the command needs.
type node interface {
	Addr() string                   // of the Kafka listener, with the port it really got
	AdminAddr() string              // of the HTTP listener, empty without one
	Done() <-chan error             // gets one value when the node has to stop by itself
	Live() error                    // fails if only a restart can help
	Stop(ctx context.Context) error // drains, then closes the log
}

type starter func(ctx context.Context, settings config.Config, log zerolog.Logger) (node, error)

// startBroker starts real nodes, which show the recent log to administrators. The channel opened
// needs room for one value.
func startBroker(recent *recentLog, relays map[string]string, opened chan<- reloadFunc) starter {
	return func(ctx context.Context, settings config.Config, log zerolog.Logger) (node, error) {
		var network broker.Network
		if len(relays) > 0 {
			network = &relayedNetwork{relays: relays}
		}
		running, err := broker.Start(ctx, broker.Options{
			Network: network, OnOpen: func(r *broker.Reloader) { opened <- r.Reload },
			Config: settings, Log: log, SetLogLevel: zerolog.SetGlobalLevel, Recent: recent.Lines,
			Pages: pages.New, Machine: describeMachine(os.ReadFile, runtime.GOMAXPROCS(0), debug.SetMemoryLimit(-1)),
		})
		if err != nil {
			return nil, err // not running itself: a nil pointer would be a non-nil node
		}
		return running, nil
	}
}

// stopSignals delivers SIGTERM and SIGINT. The channel buffers two, so that a second signal is not lost.
func stopSignals() <-chan os.Signal {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT)
	return signals
}

// reloadSignals delivers SIGHUP. Signals that come during a reload cause one further reload.
func reloadSignals() chan os.Signal {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	return signals
}

// nodeSettings returns the settings of a node, or an error if it must not start with them.
func (line *commandLine) nodeSettings(environ []string) (config.Config, []string, error) {
	settings, notes, err := line.settings(environ, false)
	problems := append(checks.MissingListener(&settings), settings.Exposures()...)
	if err == nil && problems != nil {
		err = &config.Error{Problems: problems}
	}
	if err == nil {
		err = checks.OverlookedData(&settings)
	}
	if err == nil {
		err = kubernetes.ApplyZone(&settings)
	}
	return settings, notes, err
}

// start runs a node until it is told to stop or has to.
func start(p process, line *commandLine) int {
	if p.toJournal {
		p.stderr = journalWriter{p.stderr}
	}
	load := func() (config.Config, []string, error) { return line.nodeSettings(p.environ) }
	settings, notes, err := load()
	if err != nil {
		printSettingsError(p.stderr, err)
		return exitUsage
	}
	maps.Copy(p.relays, line.Start.DialThrough)
	nodeLog := newLogger(p.stderr, p.recent, settings.LogLevel)
	log := nodeLog.Output(timeoutWriter{logWriter(p.stderr, p.recent)})
	bound := boundMemory(&settings, p.environ)
	begun := time.Now()
	log.Info().Str("version", admin.ReadBuild().Version).Int32("node", settings.NodeID).
		Str("data", settings.DataDir).Stringer("memory_limit", bound).Msg("chronik is starting")
	for _, note := range notes {
		log.Warn().Msg(note)
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	listening, stopListening := context.WithCancel(context.Background())
	defer stopListening()
	p.signals = debounceSignals(listening, p.signals)
	go collectWhenIdle(ctx.Done())
	watchdog := newSystemdWatchdog(log)
	go watchdog.run(listening, log)
	reloading, stopReloading := context.WithCancel(ctx)
	defer stopReloading()
	reloads := &reloader{load: load, log: log, firstLevel: settings.LogLevel, level: settings.LogLevel}
	go reloads.run(reloading, p.opened, p.hangups)
	running, signalled, err := startInterruptibly(ctx, cancel, p, settings, nodeLog)
	if err != nil {
		if !needsRestart(err) { // Otherwise the volume may hang, or still be in use.
			kubernetes.MaybeResetVolume(ctx, &settings, log)
		}
		log.Error().Err(err).Msg("chronik could not start")
		return exitFailed
	}
	if signalled {
		return stop(p, running, settings.Limits.DrainTime, log)
	}
	log.Info().Str("kafka", running.Addr()).Str("advertised", settings.Advertise.Kafka).
		Str("http", running.AdminAddr()).Dur("took", time.Since(begun)).Msg("chronik is ready")
	watchdog.node.Store(&running)
	if !serve(p, running, settings.Limits.DrainTime, log) {
		return exitFailed
	}
	stopReloading()
	return stop(p, running, settings.Limits.DrainTime, log)
}

func needsRestart(err error) bool {
	_, is := errors.AsType[*health.RestartError](err)
	return is
}

// startInterruptibly starts the node. A signal cancels the start, which can take long while the WAL is
// replayed; signalled is then true, and the node may have come up all the same. A second signal returns at
// once.
func startInterruptibly(
	ctx context.Context, cancel context.CancelCauseFunc, p process, settings config.Config, log zerolog.Logger,
) (running node, signalled bool, err error) {
	type started struct {
		node node
		err  error
	}
	done := make(chan started, 1)
	go func() {
		running, err := p.start(ctx, settings, log)
		done <- started{running, err}
	}()
	select {
	case result := <-done:
		return result.node, false, result.err
	case sig := <-p.signals:
		cancel(fmt.Errorf("stopped by %s while starting", sig))
	}
	select {
	case result := <-done:
		if result.err == nil {
			return result.node, true, nil
		}
	case <-p.signals:
	}
	return nil, true, context.Cause(ctx)
}

// signalDebounce is how long after a signal further signals count as duplicates: a terminal, a service
// manager and a shell may all forward the same one.
const signalDebounce = time.Second

// debounceSignals forwards signals without their duplicates until ctx ends.
func debounceSignals(ctx context.Context, signals <-chan os.Signal) <-chan os.Signal {
	passed := make(chan os.Signal, 2)
	go func() {
		var last time.Time
		for {
			select {
			case <-ctx.Done():
				return
			case sig := <-signals:
				if now := time.Now(); now.Sub(last) >= signalDebounce {
					last = now
					passed <- sig
				}
			}
		}
	}()
	return passed
}

// serve waits until the node ends by itself or is told to, and reports whether it was told to.
func serve(p process, running node, drain time.Duration, log zerolog.Logger) bool {
	select {
	case err := <-running.Done():
		if reason, is := errors.AsType[*protocol.Error](err); is && reason.Message == discovery.RemovedReason {
			log.Info().Err(err).Msg("chronik stopped after its removal from the cluster")
		} else if needsRestart(err) {
			log.Error().Err(err).Msg("chronik exits in order to be restarted")
		} else {
			log.Error().Err(err).Msg("chronik stopped after an error")
		}
		return false
	case sig := <-p.signals:
		log.Info().Stringer("signal", sig).Dur("within", drain).
			Msg("chronik is stopping; a second signal makes it exit at once")
		return true
	}
}

// stop drains the node unless a second signal comes, and returns the exit status.
func stop(p process, running node, drain time.Duration, log zerolog.Logger) int {
	tellSystemd(log, daemon.SdNotifyStopping)
	ctx, cancel := context.WithTimeout(context.Background(), drain)
	defer cancel()
	stopped := make(chan error, 1)
	go func() { stopped <- running.Stop(ctx) }()
	select {
	case err := <-stopped:
		if err != nil {
			log.Error().Err(err).Msg("chronik did not shut down cleanly; the next start replays its log")
			return exitFailed
		}
		log.Info().Msg("chronik has stopped")
		return exitOK
	case sig := <-p.signals:
		log.Warn().Stringer("signal", sig).
			Msg("second signal: chronik exits at once; the next start replays its log")
		return exitFailed
	}
}
