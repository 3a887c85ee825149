package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/raftactor/health"
)

// Running is the handle of a node that Start has started. It is safe for concurrent use.
type Running struct {
	system *kit.System
	broker kit.Address
	ready  Ready
	failed chan error

	monitor   atomic.Pointer[health.Monitor]
	drainTime time.Duration

	stop    sync.Once
	stopped chan struct{} // closed when Stop has ended
	err     error         // the result of Stop
}

// Start starts a node in a new actor system, and returns once the node serves clients. It completes and
// validates options.Config first, and returns a *config.Error if that is invalid. ctx bounds only the
// startup; call Running.Stop to stop the node.
func Start(ctx context.Context, options Options) (*Running, error) {
	given := options.Config
	given.Listeners = slices.Clone(given.Listeners) // The Reloader changes them.
	if err := options.configure(); err != nil {
		return nil, err
	}
	options.complete()
	if onOpen := options.OnOpen; onOpen != nil {
		if err := options.probeRegistryPort(ctx); err != nil {
			return nil, err
		}
		options.onOpen = func(s *security) { onOpen(&Reloader{security: s, inForce: given}) }
	}
	if options.Metrics == nil { // otherwise the host exports the process metrics itself
		options.registry.MustRegister(collectors.NewGoCollector(),
			collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	}
	r := &Running{failed: make(chan error, 1), stopped: make(chan struct{})}
	r.drainTime, options.onMonitor = options.Config.Limits.DrainTime, r.monitor.Store
	system := options.system()
	system.OnFailure = func(who kit.Address, reason any) {
		r.fail(fmt.Errorf("%s failed: %v", who.ID(), reason))
	}
	r.system = kit.NewSystem(system)
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.broker = r.system.Spawn(options.Name, Spec(r.system, options, func(err error) {
		r.fail(err)
		if _, hangs := errors.AsType[*health.RestartError](err); hangs {
			cancel(err) // The root actor may be unable to answer Await.
		}
	}))
	ready, err := kit.Ask[Ready](ctx, r.system, r.broker, func(replyTo kit.Address) any {
		return Await{ReplyTo: replyTo}
	})
	if restart := r.monitor.Load().View().Restart; restart != nil {
		err = restart
	} else if err == nil {
		err = ready.Err
	}
	if err != nil {
		return nil, errors.Join(err, r.forceStop(ctx))
	}
	r.ready = ready
	return r, nil
}

// fail records a fatal error for Done. The first error wins.
func (r *Running) fail(err error) {
	select {
	case r.failed <- err:
	default:
	}
}

// forceStop shuts the actor system down. If an actor hangs, forceStop returns errHangs, forceStopTimeout
// after ctx has ended.
func (r *Running) forceStop(ctx context.Context) error {
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		r.system.Shutdown()
	}()
	select {
	case <-gone:
		return nil
	case <-ctx.Done():
	}
	late := time.NewTimer(forceStopTimeout)
	defer late.Stop()
	select {
	case <-gone:
		return nil
	case <-late.C:
		return errHangs
	}
}

var errHangs = errors.New("a part of the node hangs and keeps the rest from stopping")

// Addr returns the HOST:PORT that the first Kafka listener is bound to. If port 0 was configured, it has the
// port that the system chose. It is "" on a node without Kafka listeners.
func (r *Running) Addr() string {
	if r.ready.Kafka == nil {
		return ""
	}
	return r.ready.Kafka.String()
}

// AdminAddr returns the HOST:PORT that the HTTP listener is bound to, or "" if that listener is off.
func (r *Running) AdminAddr() string {
	if r.ready.Admin == nil {
		return ""
	}
	return r.ready.Admin.String()
}

// RegistryURL returns the URL at which the schema registry is bound, or "" if Config.Registry.Bind is off.
func (r *Running) RegistryURL() string { return r.ready.RegistryURL }

// Done returns a channel that receives an error when the node fails fatally. The caller should then call
// Stop to release the node's resources. The channel is never closed.
func (r *Running) Done() <-chan error { return r.failed }

// Live is the liveness check of /healthz. It returns an error only if the node hangs in a way that calls for
// a restart of the process. It waits for no actor, and takes three seconds at most.
func (r *Running) Live() error { return r.monitor.Load().Live() }

// System returns the node's actor system. Pass it to kit.Ask, together with Broker, to send the node a
// request.
func (r *Running) System() *kit.System { return r.system }

// Broker returns the address of the node's root actor, which accepts the messages of this package.
func (r *Running) Broker() kit.Address { return r.broker }

// Tree returns a snapshot of the node's supervision tree.
func (r *Running) Tree() []kit.Node { return r.system.Tree() }

// Stop performs a controlled shutdown: it transfers leaderships to other nodes, lets requests in progress
// finish, writes checkpoints so that the next start has little to replay, and stops the node. If ctx ends
// first, the node stops at once. No acknowledged record is lost either way. A second call waits for the
// first call to finish, or for its own ctx to end.
//
// If an actor hangs, Stop returns an error even if ctx never ends. The data directory then stays locked until
// that actor has ended.
func (r *Running) Stop(ctx context.Context) error {
	first := false
	r.stop.Do(func() { first = true })
	if first {
		r.err = r.end(ctx)
		close(r.stopped)
	}
	select {
	case <-r.stopped:
		return r.err
	case <-ctx.Done():
		return fmt.Errorf("wait for the node to stop: %w", ctx.Err())
	}
}

func (r *Running) end(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go r.cancelOnHang(ctx, cancel)
	stopped, err := kit.Ask[Stopped](ctx, r.system, r.broker, func(replyTo kit.Address) any {
		var within time.Duration // zero means limits.drain_time
		if deadline, ok := ctx.Deadline(); ok {
			within = time.Until(deadline) / 2 // wall-clock time, whatever Options.Clock is
		}
		return Stop{Within: within, ReplyTo: replyTo}
	})
	return errors.Join(err, stopped.Err, r.forceStop(ctx))
}

// cancelOnHang cuts a shutdown short if an actor hangs after the time for draining, or on a node that has
// asked for a restart.
func (r *Running) cancelOnHang(ctx context.Context, cancel context.CancelFunc) {
	for begun := time.Now(); backoff.Sleep(ctx, time.Second) == nil; {
		overdue := time.Since(begun) >= r.drainTime || r.monitor.Load().View().Restart != nil
		if overdue && slices.ContainsFunc(r.system.LongTurns(), func(t kit.LongTurn) bool { return t.Hung }) {
			cancel()
		}
	}
}
