package consumer

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

const (
	// stopTime is how long a child that has timed out may take to stop before it is abandoned.
	stopTime = time.Second
	// maxAbandoned bounds the children that were replaced while they blocked, and have not returned. Beyond
	// it, a child is replaced only when it has stopped.
	maxAbandoned = 100
)

var errChildBlocks = errors.New("the child was told to stop, and still blocks")

// partitionID names a partition by its topic id, so it differs from that of a deleted topic of the same name.
type partitionID struct {
	topic [16]byte
	index int32
}

func (a partitionID) compare(b partitionID) int {
	return cmp.Or(bytes.Compare(a.topic[:], b.topic[:]), cmp.Compare(a.index, b.index))
}

// claim is the member's state for a partition that it owns. It outlives restarts of the partition actor.
type claim struct {
	kafkaclient.Partition
	id       partitionID
	state    claimState
	actor    kit.Address // zero while none runs
	cursor   *cursor     // nil unless the actor has asked for records
	restarts kit.Restarts
	// processed is the position after the last finished batch, and committed is the one that the coordinator
	// has acknowledged.
	processed, committed position
	progress
	recreated bool // the group has consumed an earlier topic of this name
	lookingUp bool // the end of the log is being looked up
}

// claimState is the progress of a revocation.
//
//	state      meaning                                       next
//	running    assigned                                      preparing, when it is revoked
//	preparing  the batch from before that is unfinished      ready
//	ready      waits for the other revoked partitions        releasing, when none is preparing
//	releasing  finishes its batch, stops and commits         removed, and reported in a heartbeat
//	lost       the membership has ended; stops at once       removed
//
// A coordinator hands over the revoked partitions of a member only when all are released. They keep consuming
// while they are ready, so that one slow child does not stall them.
type claimState int8

const (
	running claimState = iota
	preparing
	ready
	releasing
	lost
)

// reconcile moves the claims towards the assignment.
func (m *member) reconcile(c *kit.Context) {
	m.revoke()
	before := len(m.claims)
	m.claims = slices.DeleteFunc(m.claims, func(one *claim) bool {
		ended := one.state >= releasing && one.actor.IsZero() && !one.uncommitted()
		if ended {
			one.remove(c)
		}
		return ended
	})
	if len(m.claims) < before && m.epoch > 0 || m.draining && before > 0 && len(m.claims) == 0 {
		m.heartbeat(c)
	}
	if !m.draining {
		m.claimAssigned(c)
	}
}

func (m *member) revoke() {
	for _, one := range m.claims {
		switch {
		case one.state >= releasing:
		case m.assigned[one.id] && !m.draining && m.metadata.Topic(one.Topic).ID == one.id.topic:
			one.state = running
		case m.draining || one.actor.IsZero():
			one.state = ready
		case one.state == running:
			one.state = preparing
			one.actor.Tell(prepare{})
		}
	}
	if slices.ContainsFunc(m.claims, func(one *claim) bool { return one.state == preparing }) {
		return
	}
	for _, one := range m.claims {
		if one.state == ready {
			one.state = releasing
			one.actor.Tell(release{})
		}
	}
}

func (m *member) onPrepared(c *kit.Context, one *claim) {
	if one.state == preparing {
		one.state = ready
		m.reconcile(c)
	}
}

// claimAssigned starts the assigned partitions. One whose earlier child is still stopping has to wait.
func (m *member) claimAssigned(c *kit.Context) {
	claimed := make(map[kafkaclient.Partition]bool, len(m.claims))
	for _, one := range m.claims {
		claimed[one.Partition] = true
	}
	for id := range kit.InOrderOf(m.assigned, partitionID.compare) {
		topic := m.metadata.TopicByID(id.topic)
		if topic == nil {
			m.metadata.Refresh(c)
			continue
		}
		if p := (kafkaclient.Partition{Topic: topic.Name, Index: id.index}); !claimed[p] {
			one := &claim{
				Partition: p, id: id, processed: noPosition, committed: noPosition, restarts: newBackoff(),
				progress: progress{finished: noOffset, end: noOffset}, recreated: m.topics[p.Topic].recreated,
			}
			m.claims = append(m.claims, one)
			m.spawn(c, one)
		}
	}
}

func (m *member) spawn(c *kit.Context, one *claim) {
	log := c.Log().With().Str("topic", one.Topic).Int32("partition", one.Index).Logger()
	a := &partitionActor{
		options: m.options, claim: one, partition: one.Partition, origin: m.originOf(one),
		coordinator: m.coordinator, member: m.id, epoch: m.epoch, position: one.processed, retries: one.retries,
		backoff: newBackoff(),
	}
	name := "partition-" + one.String()
	if slices.ContainsFunc(m.abandoned, func(old kit.Address) bool { return old.Name() == name }) {
		m.renamed++
		name += "~" + strconv.Itoa(m.renamed)
	}
	one.actor = c.Spawn(name, kit.Spec{
		New: func() kit.Actor { return a }, Log: &log, Hang: kafkaclient.ReportHangs,
	})
}

func (m *member) originOf(one *claim) origin { return origin{m.metadata.ClusterID, one.id.topic} }

// claimOf returns nil for an abandoned actor.
func (m *member) claimOf(actor kit.Address) *claim {
	if at := slices.IndexFunc(m.claims, func(one *claim) bool { return one.actor == actor }); at >= 0 {
		return m.claims[at]
	}
	return nil
}

func (m *member) onStartFetching(c *kit.Context, start startFetching) {
	one := start.claim
	if start.from.offset != one.finished {
		one.finished, one.since = start.from.offset, c.Now()
	}
	one.started, one.retries = c.Now(), one.retries.advanced(one.finished)
	one.recreated = one.recreated || start.recreated
	one.cursor = m.fetcher.add(c, start)
}

func (m *member) onPartitionPanicked(c *kit.Context, failure kit.ChildFailed) {
	if one := m.claimOf(failure.Who); one != nil {
		err := fmt.Errorf("the actor of the partition has panicked: %v", failure.Reason)
		one.report(c, kafkaclient.Crashed, one.finished, err)
		one.noteFailure(c, deliveryStage, err, 0)
	}
}

func (m *member) onTerminated(c *kit.Context, who kit.Address) {
	if one := m.claimOf(who); one != nil {
		m.detach(c, one)
		return
	}
	m.abandoned = slices.DeleteFunc(m.abandoned, func(old kit.Address) bool { return old == who })
}

// abandonAfter limits the wait for a partition actor that is stopping, and whose child may block for good.
// Without BatchTimeout a partition never has two children, so the wait is only reported.
func (m *member) abandonAfter(c *kit.Context, one *claim, wait time.Duration) {
	actor := one.actor
	c.After(wait, kafkaclient.Continuation(func(c *kit.Context) {
		switch {
		case actor.IsZero() || one.actor != actor:
		case m.options.BatchTimeout > 0 && len(m.abandoned) < maxAbandoned:
			m.abandoned = append(m.abandoned, actor)
			m.detach(c, one)
		default:
			one.started = time.Time{}
			one.report(c, kafkaclient.Unanswered, one.finished, errChildBlocks)
			one.noteFailure(c, deliveryStage, errChildBlocks, wait)
		}
	}))
}

// detach ends the claim's use of its actor, and restarts an actor that has ended unasked.
func (m *member) detach(c *kit.Context, one *claim) {
	m.fetcher.remove(c, one.cursor)
	one.actor, one.cursor, one.started = kit.Address{}, nil, time.Time{}
	if one.state < releasing {
		wait, _ := one.restarts.Failed(c.Now()) // there is no limit
		c.After(wait, kafkaclient.Continuation(func(c *kit.Context) {
			if one.state < releasing {
				m.spawn(c, one)
			}
		}))
	}
	if one.state != running {
		m.commit(c)
		m.reconcile(c)
	}
}

// loseAll gives up all partitions without a commit, because other members may own them by now.
func (m *member) loseAll(c *kit.Context) {
	m.epoch, m.assigned = 0, nil
	for _, one := range m.claims {
		if m.draining {
			m.drainErr = cmp.Or(m.drainErr, fmt.Errorf("lost %s before its last commit", one.Partition))
		}
		if one.state != lost {
			m.abandonAfter(c, one, cmp.Or(m.options.BatchTimeout, kafkaclient.StallTime))
		}
		one.state = lost
		c.Stop(one.actor)
	}
}
