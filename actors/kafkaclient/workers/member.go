package workers

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/slogbridge"
)

const (
	// maxBatch bounds the messages of one turn.
	maxBatch = 256
	// checkInterval is how often locks, jobs and requests are checked for their age.
	checkInterval = 250 * time.Millisecond
)

// Options configures a member. broker.WorkerOptions documents the fields and their defaults.
type Options struct {
	Transport kafkaclient.Transport
	Log       *zerolog.Logger
	Group     string
	Topics    []string
	// Worker returns an actor that receives Job, and sends Outcome to its parent.
	Worker func() kit.Spec
	// MarksReceived promises that workers call MarkReceived. A job that a failed worker has not received then
	// uses up no delivery.
	MarksReceived   bool
	Count           int
	From            kafkaclient.StartOffset
	ReadUncommitted bool
	MaxDeliveries   int
	DeadLetterTopic string
	AllowDropping   bool
	Queue           bool
	Ordered         bool // needs Queue
	Preconfigured   bool
	JobTimeout      time.Duration
	MaxPrefetch     int
	RetryDelay      time.Duration
	RetryPeriod     time.Duration

	hasRetryPeriod bool // RetryPeriod is not the default
}

// hasDefaultPauses reports whether the program has left the pauses between deliveries to the member.
func (o *Options) hasDefaultPauses() bool { return !o.hasRetryPeriod && o.RetryDelay == 0 }

// member is the actor of the group member. The package comment has its card.
type member struct {
	options     *Options
	id          string
	log         zerolog.Logger // sampled
	coordinator kafkaclient.Coordinator
	metadata    kafkaclient.Metadata
	setup       setup
	pool        pool
	membership
	parent  kit.Address
	started time.Time
	rules   rules
	queues  map[string]bool // by the names of the topics
	pauses  pauses
	outage  outage
	status  statusQuery

	troubles map[partitionID]*trouble
	givenUp  map[partitionID]int64
	assigned map[partitionID]*assignment
	sessions []*session // the one that fetched longest ago comes first
	lost     int        // outcomes that were lost and are not logged yet
	lostErr  error

	draining bool
	drained  kit.Address // waits for Drained
	drainErr error
}

// Spec returns how to spawn a member. All actors of one Spec have the same member id.
func Spec(options Options) kit.Spec {
	options.Count = cmp.Or(options.Count, 1)
	options.JobTimeout = cmp.Or(options.JobTimeout, 5*time.Minute)
	options.MaxPrefetch = cmp.Or(options.MaxPrefetch, 500)
	options.hasRetryPeriod = options.RetryPeriod != 0
	options.RetryPeriod = cmp.Or(options.RetryPeriod, defaultRetryPeriod)
	id := kafkaclient.NewMemberID()
	mailbox := kit.Batched(maxBatch)
	return kit.Spec{Log: options.Log, Mailbox: mailbox, Hang: kafkaclient.ReportHangs, New: func() kit.Actor {
		m := &member{options: &options, id: id}
		m.log = slogbridge.Sample(*options.Log, &zerolog.BurstSampler{Burst: 3, Period: 10 * time.Second})
		m.coordinator = kafkaclient.Coordinator{Transport: options.Transport, Lane: "group", Key: options.Group}
		m.metadata = kafkaclient.Metadata{Transport: options.Transport, Updated: m.onMetadata}
		m.setup = setup{options: &options, done: m.onConfigured}
		m.pool = pool{options: &options, finished: m.onFinished, failed: m.onFailed, jobTime: 2 * prefetchTime}
		m.status.coordinator = kafkaclient.Coordinator{
			Transport: options.Transport, Lane: statusLane, Key: options.Group,
		}
		m.pauses.byRecord = make(map[recordID]*pause)
		m.troubles, m.givenUp = make(map[partitionID]*trouble), make(map[partitionID]int64)
		return m
	}}
}

// Receive implements kit.Actor.
func (m *member) Receive(c *kit.Context) {
	switch message := c.Message().(type) {
	case kit.Started:
		m.parent, m.started = c.Parent(), c.Now()
		m.setup.begin(c)
	case kit.Batch:
		for one := range message.All() {
			m.on(c, one)
		}
		m.endTurn(c)
	case kit.ChildFailed:
		m.pool.onChildFailed(message)
	case kit.Terminated: // overtakes the worker's last Outcome, which has to come first
		c.Self().Tell(kafkaclient.Continuation(func(c *kit.Context) { m.pool.onTerminated(c, message.Who) }))
	case kit.Stopping:
		m.reportAbandoned(c)
		m.respondWithStatus()
		m.endDrain(c, kit.ErrStopped)
	}
}

func (m *member) on(c *kit.Context, message any) {
	switch message := message.(type) {
	case kafkaclient.Continuation:
		message(c)
	case Outcome:
		m.pool.onOutcome(c, message)
	case kafkaclient.Drain:
		m.onDrain(c, message)
	case kafkaclient.DescribeMember:
		m.onDescribe(c, message)
	default:
		m.log.Error().Type("response", message).
			Msg("a worker must respond to a Job with the result of its Done, Retry, RetryAfter or Reject")
	}
}

func (m *member) endTurn(c *kit.Context) {
	m.endPauses(c)
	m.pool.dispatch(c)
	m.poll(c)
	if m.draining && !m.leaving && !m.pool.busy() && !slices.ContainsFunc(m.sessions, (*session).unfinished) {
		m.leave(c)
	}
}

func (m *member) onConfigured(c *kit.Context, err error) {
	if m.draining {
		return
	}
	if err != nil {
		c.Log().Error().Err(err).Msg("cannot set up the share group; trying again")
		c.Parent().Tell(kafkaclient.Joined{Err: fmt.Errorf("set up share group %s: %w", m.options.Group, err)})
		c.After(rejoinPause, kafkaclient.Continuation(m.setup.begin))
		return
	}
	for _, name := range m.options.Topics {
		m.metadata.Topic(name)
	}
	m.metadata.Refresh(c)
	m.adoptRules(c)
	m.adoptQueues(c)
	m.pool.start(c)
	m.heartbeat(c)
	c.Every(checkInterval, kafkaclient.Continuation(m.checkAges))
}

func (m *member) onMetadata(c *kit.Context) {
	m.metadata.WarnOfMissingTopics(c)
	m.route(c)
}

func (m *member) checkAges(c *kit.Context) {
	m.pool.expireJobs(c)
	m.reportLost(c)
	m.checkTroubles(c.Now())
	m.checkWindows(c)
	for _, s := range m.sessions {
		if m.rules.renewals {
			s.checkLocks(c.Now())
		}
		if s.busy && c.Now().Sub(s.sent) > overdueAfter {
			s.reserved = 0
			m.metadata.Refresh(c)
		}
	}
}

// onDrain finishes the acquired records and then leaves the group. Pauses end at once. The last fifth of the
// time is for releasing the records that are unfinished by then.
func (m *member) onDrain(c *kit.Context, drain kafkaclient.Drain) {
	m.draining, m.drained = true, drain.ReplyTo
	m.warnOfPauses(c)
	m.pool.releaseQueued(func(record *acquired) bool { return record.repeated && !m.isLastDelivery(record) })
	c.After(drain.Within-drain.Within/5, kafkaclient.Continuation(func(c *kit.Context) {
		if count := m.pool.abort(c); count > 0 {
			m.drainErr = errors.Join(m.drainErr, fmt.Errorf("%d jobs were not finished in time", count))
		}
	}))
	c.After(drain.Within, kafkaclient.Continuation(func(c *kit.Context) {
		m.endDrain(c, fmt.Errorf("could not acknowledge all jobs and leave the group within %v", drain.Within))
	}))
}

func (m *member) endDrain(c *kit.Context, err error) {
	m.reportLost(c)
	if !m.drained.IsZero() {
		m.drained.Tell(kafkaclient.Drained{Err: errors.Join(m.drainErr, err)})
		m.drained = kit.Address{}
	}
}
