package broker

import (
	"cmp"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/backoff"
	"github.com/chronik-go/chronik/internal/slogbridge"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/datadir"
)

// A node of Props repeats a failed start itself. The host's supervisor is not fit for that: protoactor's
// default restarts at once and gives up after ten failures, and a restart loses the records of Send and the
// subscribers. The root actor stops its children, frees the data directory and the ports, and begins again
// after a backoff. The supervisor gets what another attempt cannot change, and an obstacle that outlasts
// Options.StartRetryPeriod.

// startBackoff paces the attempts to start, and the restarts of a node that keeps failing. With it, at most
// eight failures fall into the 10 s in which protoactor's default supervisor tolerates ten.
var startBackoff = backoff.Policy{Min: 100 * time.Millisecond, Max: 5 * time.Second}

const (
	// defaultStartRetryPeriod outlasts an outage of five minutes, as the defaults of groups and workers do.
	defaultStartRetryPeriod = 6 * time.Minute
	// stableAfter is the lifetime after which the failure of a node is no longer a part of a series.
	stableAfter = time.Minute
	// obstacleLogInterval is the time after which the log repeats an unchanged obstacle.
	obstacleLogInterval = time.Minute
	// refusalTime is how long a node that can never start answers Await before its supervisor hears of that.
	refusalTime = 100 * time.Millisecond
)

// attempts is the state of a node of Props that outlives a failed start. Other nodes have none.
type attempts struct {
	options     Options // Their registry has the metrics of the kit.System, which all attempts share.
	fail        func(error)
	series      *atomic.Int32 // the incarnations of these Props since the last one that was stable or stopped
	born        time.Time
	subscribers *sync.Map // by nodeKey, those that an overdue start has left to the next incarnation

	obstacle     error // why the last attempt has failed; nil once the node serves
	failures     int
	failingSince time.Time
	loggedAt     time.Time
	hastened     bool // the current backoff has been shortened
	hasOpened    bool // an attempt has opened the data directory, and so has recorded its start
	hopeless     bool // the start has failed, and is not repeated
	next         kit.Reminder
}

// nextAttempt ends the phase pausing.
type nextAttempt struct{}

// finalError marks the failure of a start that another attempt would only repeat.
type finalError struct{ error }

// Unwrap returns the cause.
func (e finalError) Unwrap() error { return e.error }

// canPass reports whether a later attempt may succeed. The default is yes, since a needless attempt costs
// little. After a hang, only the supervisor can replace the actors.
func canPass(err error) bool {
	if refused, is := errors.AsType[*datadir.RefusedError](err); is {
		return refused.Transient
	}
	return !errors.As(err, new(finalError)) && !errors.As(err, new(*health.RestartError))
}

// isOverdue reports whether an attempt that fails now is the last one of this incarnation.
func (s *attempts) isOverdue(now time.Time) bool {
	period := cmp.Or(s.options.StartRetryPeriod, max(defaultStartRetryPeriod, s.options.Producer.Timeout))
	return period < 0 || s.failures > 0 && now.Sub(s.failingSince) >= period
}

// nodeKey tells apart the nodes that are spawned from the same Props.
type nodeKey struct {
	host *kit.HostSystem
	id   string
}

// keepSubscribers lets the subscribers go on waiting for the start if the supervisor restarts the node.
func (s *attempts) keepSubscribers(c *kit.Context, subscribers []Subscribe) {
	if len(subscribers) > 0 {
		s.subscribers.Store(nodeKey{c.System().Host(), c.Self().ID()}, slices.Clone(subscribers))
	}
}

// takeSubscribers returns those that the last incarnation has kept.
func (s *attempts) takeSubscribers(c *kit.Context) []Subscribe {
	if s == nil {
		return nil
	}
	kept, _ := s.subscribers.LoadAndDelete(nodeKey{c.System().Host(), c.Self().ID()})
	subscribers, _ := kept.([]Subscribe)
	return subscribers
}

// newResources returns the resources for one attempt, which registers its metrics anew.
func (s *attempts) newResources(system *kit.System) *resources {
	options := s.options
	options.registry = prometheus.NewRegistry()
	options.registry.MustRegister(s.options.registry)
	return newResources(system, options, s.fail)
}

// firstPause returns the time until the first attempt of an incarnation. One restart is immediate.
func (s *attempts) firstPause(now time.Time) time.Duration {
	if s == nil {
		return 0
	}
	s.born = now
	if restarts := int(s.series.Add(1)) - 1; restarts > 1 {
		return startBackoff.Pause(restarts - 2)
	}
	return 0
}

// endSeries lets the next incarnation start at once, unless this one has failed soon after its start. A
// hopeless node is not delayed, so that its supervisor reaches its limit.
func (s *attempts) endSeries(now time.Time, isStopAsked bool) {
	if s != nil && (s.hopeless || isStopAsked || now.Sub(s.born) >= stableAfter) {
		s.series.Store(0)
	}
}

// noteOpened records that an attempt has opened the data directory, and reports whether a failed one had.
func (s *attempts) noteOpened() (isRetry bool) {
	if s != nil {
		isRetry, s.hasOpened = s.hasOpened && s.obstacle != nil, true
	}
	return isRetry
}

// noteObstacle records why an attempt has failed, and returns false if the log has just said the same.
func (s *attempts) noteObstacle(now time.Time, err error) (isNews bool) {
	if s.obstacle == nil || s.obstacle.Error() != err.Error() || now.Sub(s.loggedAt) >= obstacleLogInterval {
		s.loggedAt, isNews = now, true
	}
	s.obstacle, s.hastened = err, false
	if s.failures++; s.failures == 1 {
		s.failingSince = now
	}
	return isNews
}

// isObstructed reports whether the node is between a failed attempt and the next one.
func (a *Actor) isObstructed() bool {
	return a.phase == abandoning || a.phase == pausing && a.attempts.obstacle != nil
}

// backOff frees what a failed attempt holds, and keeps only what belongs to the host.
func (a *Actor) backOff(c *kit.Context) {
	a.node.release()
	a.node.close()
	a.startup.electionDeadline.Stop()
	a.startup.readinessCheck.Stop()
	for _, child := range a.children {
		child.backoff.Stop()
	}
	s := a.attempts
	*a = Actor{node: s.newResources(c.System()), attempts: s, callers: a.callers, application: a.application}
	a.prepare(c)
	a.pause(c, startBackoff.Pause(s.failures-1))
	a.hasten(c)
}

func (a *Actor) pause(c *kit.Context, length time.Duration) {
	a.phase = pausing
	a.attempts.next.Set(c, length, nextAttempt{})
}

// hasten shortens the backoff after a failed attempt to its minimum if an Await is waiting. That caller gets
// a prompt answer that is up to date, and causes no busy loop if it asks again.
func (a *Actor) hasten(c *kit.Context) {
	if s := a.attempts; a.phase == pausing && s.obstacle != nil && len(a.callers.waiting) > 0 && !s.hastened {
		s.hastened = true
		a.pause(c, startBackoff.Min)
	}
}

func (a *Actor) onNextAttempt(c *kit.Context) {
	a.attempts.next.Stop()
	if a.phase == pausing {
		a.phase = opening
		a.start(c, atOnce)
	}
}

// isLeftOver reports whether a message that arrives in the phase pausing is from a failed attempt. The
// Terminated of a child overtakes its last messages.
func isLeftOver(message any) bool {
	switch message.(type) {
	case nextAttempt, Await, Stop, hostStopping, Subscribe, Unsubscribe, describeEndpoint, Send,
		*kit.HostRequest, Produce, Request, Fetch, Watch, Next, Unwatch, Stopped, kafkaclient.Drained,
		kafkaclient.Continuation, kit.Terminated, kit.Stopping, kit.Stopped:
		return false
	}
	return true
}

// noteStop records that the node is told to stop, and makes the last obstacle, if there is one, its end. Its
// records and groups could not finish then, so the stop does not wait for them.
func (a *Actor) noteStop(c *kit.Context) {
	a.shutdown.reach(clientsFinish)
	if a.isObstructed() {
		a.phase, a.err = failed, a.attempts.obstacle
		a.callers.answer(Ready{Err: a.err})
		a.application.abort(c)
	}
}

// clearObstacle tells the logs that have reported an obstacle that the node serves.
func (a *Actor) clearObstacle(c *kit.Context) {
	if s := a.attempts; s != nil && s.obstacle != nil {
		s.obstacle = nil
		for _, log := range a.logs(c) {
			log.Warn().Int("failures", s.failures).Msg("node has started after failed attempts")
		}
	}
}

func (a *Actor) logError(c *kit.Context, err error, message string) {
	for _, log := range a.logs(c) {
		log.Error().Err(err).Msg(message)
	}
}

// logs returns the node's logger and, for a node of Props, that of the host's actor system if it is another.
func (a *Actor) logs(c *kit.Context) []zerolog.Logger {
	host, options := c.System().Host().Logger(), &a.node.options
	if a.attempts == nil || options.Slog == host {
		return []zerolog.Logger{*c.Log()}
	}
	return []zerolog.Logger{*c.Log(), slogbridge.Logger(host).With().Str("actor", c.Self().ID()).Logger()}
}
