package main

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
)

// reloadTimeout bounds how long a reload waits for the keys of token issuers.
const reloadTimeout = 30 * time.Second

// reloadFunc is broker.Reloader.Reload.
type reloadFunc func(ctx context.Context, next *config.Config) broker.Reloaded

// reloader tells systemd that the node is open, and from then on reloads it at each SIGHUP. It has its own
// goroutine, so that a file that hangs holds up neither the start nor the stop.
type reloader struct {
	load func() (config.Config, []string, error)
	log  zerolog.Logger

	// firstLevel is the log_level that the node knows, and level the one that was last loaded.
	firstLevel, level string
}

// run returns when ctx ends. A signal that comes before the node is open stays in its channel until then.
func (r *reloader) run(ctx context.Context, opened <-chan reloadFunc, hangups <-chan os.Signal) {
	var reloadNode reloadFunc
	select {
	case reloadNode = <-opened:
	case <-ctx.Done():
	}
	for ctx.Err() == nil {
		tellSystemd(r.log, daemon.SdNotifyReady)
		select {
		case <-hangups:
			tellSystemd(r.log, daemon.SdNotifyReloading+"\n"+daemon.SdNotifyMonotonicUsec())
			r.reload(ctx, reloadNode)
		case <-ctx.Done():
		}
	}
}

// reload reads the certificates even if the configuration is broken, since they may be about to expire.
func (r *reloader) reload(ctx context.Context, reloadNode reloadFunc) {
	ctx, cancel := context.WithTimeout(ctx, reloadTimeout)
	defer cancel()
	settings, _, err := r.load()
	next, level := &settings, settings.LogLevel
	settings.LogLevel = r.firstLevel // The level belongs to the process, so the node must see no change.
	if err != nil {
		next, level = nil, r.level
		r.log.Error().Err(err).Msg("the configuration cannot be used; the node keeps its settings")
	}
	result := reloadNode(ctx, next)
	if level != r.level { // Otherwise a level that an administrator has set at run time stays.
		r.level, result.Applied = level, slices.Insert(result.Applied, 0, "log_level")
		zerolog.SetGlobalLevel(min(zerolog.GlobalLevel(), mustParseLevel(level)))
		defer zerolog.SetGlobalLevel(mustParseLevel(level)) // A higher level must not hide this report.
	}
	for _, err := range result.Errors {
		r.log.Error().Err(err).Msg("a file cannot be reloaded; its earlier content stays in use")
	}
	if len(result.NeedsRestart) > 0 {
		r.log.Warn().Strs("settings", result.NeedsRestart).Msg("changed settings need a restart")
	}
	r.log.Info().Strs("applied", result.Applied).Strs("certificates", result.Certificates).
		Bool("complete", err == nil && result.Errors == nil && result.NeedsRestart == nil).
		Msg("chronik has reloaded")
}
