package consumer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

// Options configures a member. broker.GroupOptions documents the fields and their defaults.
type Options struct {
	Transport kafkaclient.Transport
	Log       *zerolog.Logger
	Group     string
	Topics    []string
	// Child returns the actor for a partition. It receives Batch, and sends Done to its parent.
	Child           func(kafkaclient.Partition) kit.Spec
	From            kafkaclient.StartOffset
	ExactlyOnce     bool
	ReadUncommitted bool
	MaxRecords      int
	HandoverTimeout time.Duration
}

// member is the actor of the group member. The package comment has its card.
type member struct {
	options     *Options
	id          string
	coordinator kafkaclient.Coordinator
	metadata    kafkaclient.Metadata
	fetcher     fetcher
	membership
	committer

	assigned map[partitionID]bool // by the last heartbeat response
	claims   []*claim
	draining bool
	drained  kit.Address // waits for Drained
	drainErr error
}

// Spec returns how to spawn a member. All actors of one Spec have the same member id, so that a restarted
// member need not wait for the session of its predecessor to expire.
func Spec(options Options) kit.Spec {
	options.MaxRecords = cmp.Or(options.MaxRecords, 1000)
	options.HandoverTimeout = cmp.Or(options.HandoverTimeout, 5*time.Minute)
	id := kafkaclient.NewMemberID()
	return kit.Spec{Log: options.Log, Hang: kafkaclient.ReportHangs, New: func() kit.Actor {
		m := &member{options: &options, id: id}
		m.coordinator = kafkaclient.Coordinator{Transport: options.Transport, Lane: "group", Key: options.Group}
		m.metadata = kafkaclient.Metadata{Transport: options.Transport, Updated: m.onMetadata}
		m.fetcher = newFetcher(&options, &m.metadata)
		return m
	}}
}

// Receive implements kit.Actor.
func (m *member) Receive(c *kit.Context) {
	switch message := c.Message().(type) {
	case kit.Started:
		m.onStarted(c)
	case kafkaclient.Continuation:
		message(c)
	case startFetching:
		message.claim.cursor = m.fetcher.add(c, message.claim, message.offset)
	case bufferFreed:
		m.fetcher.onFreed(c, message.claim.cursor, message.bytes)
	case processed:
		m.onProcessed(c, message)
	case prepared:
		m.onPrepared(c, message.claim)
	case kit.Terminated: // overtakes the last messages of the partition actor, which have to come first
		c.Self().Tell(kafkaclient.Continuation(func(c *kit.Context) { m.onTerminated(c, message.Who) }))
	case kafkaclient.Drain:
		m.onDrain(c, message)
	case kit.Stopping:
		m.endDrain(kit.ErrStopped)
	}
}

func (m *member) onStarted(c *kit.Context) {
	for _, name := range m.options.Topics {
		m.metadata.Topic(name)
	}
	m.metadata.Refresh(c)
	m.heartbeat(c)
}

func (m *member) onMetadata(c *kit.Context) {
	m.metadata.WarnOfMissingTopics(c)
	m.reconcile(c)
	m.fetcher.poll(c)
}

// onDrain releases all partitions and then leaves the group. The last fifth of the time is for stopping the
// children that have not responded. If a child still runs after that, the member does not leave, and its
// partitions are handed over when its session has expired.
func (m *member) onDrain(c *kit.Context, drain kafkaclient.Drain) {
	m.draining, m.drained = true, drain.ReplyTo
	c.After(drain.Within-drain.Within/5, kafkaclient.Continuation(func(c *kit.Context) {
		for _, one := range m.claims {
			if !one.actor.IsZero() {
				m.drainErr = cmp.Or(m.drainErr, fmt.Errorf("the batch of %s was not finished in time", one.Partition))
				c.Stop(one.actor)
			}
		}
	}))
	c.After(drain.Within, kafkaclient.Continuation(func(*kit.Context) {
		m.endDrain(fmt.Errorf("could not commit and leave the group within %v", drain.Within))
	}))
	m.reconcile(c)
	m.heartbeat(c)
}

func (m *member) endDrain(err error) {
	if !m.drained.IsZero() {
		m.drained.Tell(kafkaclient.Drained{Err: errors.Join(m.drainErr, err)})
		m.drained = kit.Address{}
	}
}
