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

var errRecreated = errors.New("the topic was deleted and created again; continuing with its oldest record")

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
	BatchTimeout    time.Duration
	DeadLetterTopic string
	MaxAttempts     int
	// InstanceID defaults to that of the Transport, if it has one.
	InstanceID string
	// MarksReceived promises that children call MarkReceived. A batch that a failed child has not received
	// then does not count as an attempt.
	MarksReceived bool
}

// member is the actor of the group member. The package comment has its card.
type member struct {
	options *Options
	*identity
	coordinator kafkaclient.Coordinator
	metadata    kafkaclient.Metadata
	fetcher     fetcher
	membership
	committer

	assigned  map[partitionID]bool // by the last heartbeat response
	claims    []*claim
	topics    map[string]subscription
	abandoned []kit.Address // partition actors that are stopping, and whose children block
	renamed   int           // the partition actors whose usual name an abandoned one had

	draining bool
	drained  kit.Address // waits for Drained
	drainErr error
}

// subscription is what the member has seen of a topic.
type subscription struct {
	id        [16]byte
	recreated bool
}

// Spec returns how to spawn a member. All actors of one Spec have the same member id, so that a restarted
// member need not wait for the session of its predecessor to expire.
func Spec(options Options) kit.Spec {
	options.MaxRecords = cmp.Or(options.MaxRecords, 1000)
	options.HandoverTimeout = cmp.Or(options.HandoverTimeout, 5*time.Minute)
	shared := &identity{id: kafkaclient.NewMemberID()}
	topics := make(map[string]subscription)
	return kit.Spec{Log: options.Log, Hang: kafkaclient.ReportHangs, New: func() kit.Actor {
		m := &member{options: &options, identity: shared, topics: topics}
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
		m.onStartFetching(c, message)
	case bufferFreed:
		m.fetcher.onFreed(c, message.claim.cursor, message.bytes)
	case processed:
		m.onProcessed(c, message)
	case failed:
		m.onFailed(c, message)
	case deadLettered:
		m.onDeadLettered(c, message)
	case kit.ChildFailed:
		m.onPartitionPanicked(c, message)
	case kafkaclient.DescribeMember:
		m.onDescribe(message)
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
	c.Every(checkInterval, kafkaclient.Continuation(m.checkProgress))
}

func (m *member) onMetadata(c *kit.Context) {
	for _, name := range m.options.Topics {
		id, before := m.metadata.Topic(name).ID, m.topics[name].id
		if id == before || id == [16]byte{} {
			continue
		}
		if m.topics[name] = (subscription{id, before != [16]byte{}}); m.topics[name].recreated {
			c.Parent().Tell(kafkaclient.MemberEvent{
				Kind: kafkaclient.RecordsLost, Partition: kafkaclient.Partition{Topic: name, Index: -1},
				Offset: noOffset, Err: errRecreated,
			})
		}
	}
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
