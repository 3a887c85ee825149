package consumer

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
)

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
	// processed is the offset after the last finished batch, and committed is the one that the coordinator
	// has acknowledged.
	processed, committed int64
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
		return one.state >= releasing && one.actor.IsZero() && !one.uncommitted()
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
		case m.assigned[one.id] && !m.draining:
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
				Partition: p, id: id, processed: noOffset, committed: noOffset,
				restarts: kit.Restarts{
					Limit: kit.NoLimit, Within: time.Minute, Min: 20 * time.Millisecond, Max: 10 * time.Second,
				},
			}
			m.claims = append(m.claims, one)
			m.spawn(c, one)
		}
	}
}

func (m *member) spawn(c *kit.Context, one *claim) {
	log := c.Log().With().Str("topic", one.Topic).Int32("partition", one.Index).Logger()
	a := &partitionActor{
		options: m.options, claim: one, partition: one.Partition, topicID: one.id.topic,
		coordinator: m.coordinator, member: m.id, epoch: m.epoch, position: one.processed,
	}
	one.actor = c.Spawn("partition-"+one.String(), kit.Spec{
		New: func() kit.Actor { return a }, Log: &log, Hang: kafkaclient.ReportHangs,
	})
}

// onTerminated restarts a partition actor that has ended unasked.
func (m *member) onTerminated(c *kit.Context, who kit.Address) {
	one := m.claims[slices.IndexFunc(m.claims, func(one *claim) bool { return one.actor == who })]
	m.fetcher.remove(c, one.cursor)
	one.actor, one.cursor = kit.Address{}, nil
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
		one.state = lost
		c.Stop(one.actor)
	}
}
