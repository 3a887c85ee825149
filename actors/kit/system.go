package kit

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/internal/slogbridge"
)

// SystemConfig configures a System. The zero value is usable.
type SystemConfig struct {
	Name       string // identifies the system in logs; a process may have several
	Logger     zerolog.Logger
	Metrics    prometheus.Registerer // nil: not registered
	Clock      Clock                 // nil: RealClock
	Dispatcher Dispatcher            // nil: a goroutine for each busy actor
	// Workers limits the actors that run at once, unless Dispatcher is set. The default is 64.
	Workers int
	// OnFailure, if not nil, is called when a top-level actor fails. It runs in that actor's turn, so it must
	// not wait for the actor to stop.
	OnFailure func(who Address, reason any)
	// Trace, if not nil, is called in the actor's turn right before each message is handled. It is for
	// simulations.
	Trace func(who Address, message any)
	// Faults enables fault injection, for tests. Nil disables it.
	Faults *Faults
	// FaultRoot is a second name by which Fault.Path can refer to the top-level actors of the system.
	FaultRoot string
	// SlowAfter is the handling time above which a message is logged and counted as slow. Zero disables the
	// check, and so does setting Dispatcher.
	SlowAfter time.Duration
	// HangAfter is the handling time above which an actor with a HangPolicy hangs. Zero disables the policies.
	// A Dispatcher must then not run turns inside Schedule.
	HangAfter time.Duration
}

const (
	shutdownTimeout = 30 * time.Second
	// deadLetterPause is the lifetime of the throttling goroutine that protoactor starts for a dead letter.
	// Even a harmless Stop for a child that has just terminated starts one, and Shutdown waits for it.
	deadLetterPause = time.Nanosecond
)

// System is a set of actors with one clock, one dispatcher and one log. Nothing is shared between systems.
type System struct {
	actors        *actor.ActorSystem
	owned         bool
	log           zerolog.Logger
	sampled       zerolog.Logger // rate-limited, for dead letters
	metrics       *metrics
	clock         Clock
	dispatcher    Dispatcher
	handoffs      *workerTable // nil if there are none
	onFailure     func(who Address, reason any)
	hooks         *hooks // nil without Trace and Faults
	watchdog      *watchdog
	progressClock Clock
	hangAfter     time.Duration
	fencing       sync.Mutex // is held while a cell is taken from its turn
	fencedTurns   atomic.Int32
	diskSlow      atomic.Bool
	failures      failureList
	spawned       atomic.Uint64
	closing       atomic.Bool
	topLevel      topLevel
	// spawners pools *spawner. It is a pointer, because the runtime retains a pool for a while and must not
	// retain the System with it.
	spawners *sync.Pool
}

// NewSystem creates a System with its own protoactor system. Call Shutdown to release it.
func NewSystem(config SystemConfig) *System {
	log := config.Logger.Level(max(config.Logger.GetLevel(), zerolog.WarnLevel))
	actors := actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
			return slog.New(zerolog.NewSlogHandler(log))
		}),
		actor.WithDeadLetterThrottleInterval(deadLetterPause),
	)
	s := Attach(actors, config)
	s.owned = true
	return s
}

// Attach creates a System inside the protoactor system of a host application. Shutdown stops only the actors
// of the returned System.
func Attach(actors *actor.ActorSystem, config SystemConfig) *System {
	config.inheritInstruments(actors)
	s := &System{
		actors: actors, log: config.Logger, metrics: newMetrics(config.Metrics), clock: config.Clock,
		dispatcher: config.Dispatcher, onFailure: config.OnFailure, hooks: newHooks(&config),
		hangAfter: config.HangAfter,
	}
	if config.Name != "" {
		s.log = s.log.With().Str("system", config.Name).Logger()
	}
	s.sampled = slogbridge.Sample(s.log, &zerolog.BurstSampler{Burst: deadLetterBurst, Period: time.Second})
	if s.clock == nil {
		s.clock = RealClock{}
	}
	s.progressClock = s.clock
	if own := (&workers{most: max(config.Workers, 0)}); s.dispatcher == nil {
		s.dispatcher, s.progressClock = own, RealClock{}
		s.watchdog = newWatchdog(s, own, config.SlowAfter)
		if s.hangAfter > 0 && knowsGoroutines() {
			s.handoffs = new(workerTable)
			own.table, own.few = s.handoffs, fewWorkers()
			own.brief = newBriefQueue(own.limit())
		}
	} else if s.watchdog = newWatchdog(s, own, 0); s.watchdog != nil {
		s.dispatcher = watchedDispatcher{s.dispatcher, own}
	}
	s.spawners = &sync.Pool{New: func() any { return newSpawner() }}
	s.topLevel.spawner = newSpawner(actor.WithGuardian(guardian{s}))
	return s
}

// deadLetterBurst is how many dead letters are logged per second; the metrics count them all.
const deadLetterBurst = 10

// Now returns the time of the system's clock.
func (s *System) Now() time.Time { return s.clock.Now() }

// Spawn starts a top-level actor. It panics if the name is in use.
func (s *System) Spawn(name string, spec Spec) Address {
	c := newCell(s, nil, name, spec)
	s.topLevel.spawn(c, func(props *actor.Props) (*actor.PID, error) {
		return s.actors.Root.SpawnNamed(props, name)
	})
	c.mailbox.begin()
	return Address{c}
}

// Stop stops an actor after its current message; queued messages are refused. Actors use Context.Stop.
func (s *System) Stop(a Address) {
	if c := a.cell(); c != nil {
		c.mailbox.PostSystemMessage(stopMessage)
	}
}

// StopAndWait stops an actor after its queued messages and waits until it and its children have terminated.
// It returns the context's error if ctx ends first. Actors must not call it.
func (s *System) StopAndWait(ctx context.Context, a Address) error {
	c := a.cell()
	if c == nil {
		return nil
	}
	c.mailbox.post(poison{})
	s.Drive()
	select {
	case <-c.done():
		return nil
	case <-ctx.Done():
		return fmt.Errorf("stop %s: %w", c.path(), ctx.Err())
	}
}

// Shutdown stops the top-level actors in reverse order of spawning, and waits for each. Actors that have not
// stopped within shutdownTimeout are logged and abandoned.
func (s *System) Shutdown() {
	s.closing.Store(true)
	ctx, cancel := context.WithTimeout(context.Background(), shutdownTimeout)
	defer cancel()
	cells := s.topLevel.all()
	for _, c := range slices.Backward(cells) {
		c.mailbox.PostSystemMessage(stopMessage)
		s.Drive()
		select {
		case <-c.done():
		case <-ctx.Done():
			s.log.Error().Str("actor", c.path()).Dur("waited", shutdownTimeout).Msg("actor did not stop in time")
		}
	}
	if workers, ok := s.dispatcher.(*workers); ok {
		workers.finish()
	}
	if s.owned && !s.actors.IsStopped() {
		s.actors.Shutdown()
		rested := make(chan struct{})
		time.AfterFunc(2*deadLetterPause, func() { close(rested) })
		<-rested
	}
}

// Drive runs the pending turns if the dispatcher is a Driver, and does nothing otherwise.
func (s *System) Drive() {
	if driver, ok := s.dispatcher.(Driver); ok {
		driver.Drive()
	}
}

// topLevel is the table of the actors without a parent. It has a lock because any goroutine may spawn one.
type topLevel struct {
	mu      sync.Mutex
	spawner *spawner
	cells   []*cell // in the order they were spawned
}

func (t *topLevel) spawn(c *cell, spawn func(*actor.Props) (*actor.PID, error)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.spawner.spawn(c, spawn)
	t.cells = append(t.cells, c)
}

func (t *topLevel) remove(c *cell) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.cells = slices.DeleteFunc(t.cells, func(other *cell) bool { return other == c })
}

func (t *topLevel) find(pid *actor.PID) *cell {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.cells {
		if c.pid == pid {
			return c
		}
	}
	return nil
}

func (t *topLevel) all() []*cell {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.cells)
}
