package groupactor

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
	"github.com/chronik-go/chronik/actors/coordinator/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// shareGroup adapts a share group to epochGroup. The partition leaders store its offsets, so changing them
// takes share-state RPCs.
type shareGroup struct{ *share.Group }

var _ epochGroup = shareGroup{}

var shareKind = kind{
	begin: func(c *core, _ time.Time, body any, _ topics) (epochGroup, error) {
		r, beats := body.(*kmsg.ShareGroupHeartbeatRequest)
		if c.classic.Size() > 0 || c.classic.Recorded() || !c.keepsNothing() || beats && r.MemberEpoch != 0 {
			return nil, protocol.Errorf(protocol.GroupIDNotFound, "Group %s is not a share group.", c.id)
		}
		return shareGroup{share.New(c.id, shareSettings(c.settings, c.settings.Image().GroupConfigs(c.id)))}, nil
	},
	refused: func(body any, err error) any {
		if _, beats := body.(*kmsg.ShareGroupHeartbeatRequest); beats {
			return share.Refused(err)
		}
		return OtherType{}
	},
	restore: func(c *core, values map[records.EpochGroupKey][]byte, now time.Time) (epochGroup, error) {
		rules := shareSettings(c.settings, c.settings.Image().GroupConfigs(c.id))
		group, err := share.Restore(c.id, values, rules, now)
		return shareGroup{group}, err
	},
}

// shares returns the group if it is a share group, nil if not.
func (c *core) shares() *share.Group {
	group, _ := c.epochBased.group.(shareGroup)
	return group.Group
}

// shareSettings returns the broker's settings for share groups, overridden by the group's own configs.
func shareSettings(settings *Settings, own map[string]string) *share.Settings {
	configs := kafkaconfig.ShareOf(settings.Image(), settings.NodeID, own)
	return &share.Settings{
		Session: configs.Session, Heartbeat: configs.Heartbeat, Interval: configs.Interval,
		MaxSize: configs.MaxSize,
	}
}

// Type implements epochGroup.
func (shareGroup) Type() string { return "share" }

// Committers implements epochGroup. Share consumers commit no offsets.
func (shareGroup) Committers() committers { return nil }

// Tick implements epochGroup.
func (g shareGroup) Tick(now time.Time, at topics) { g.Group.Tick(now, at) }

// Configure implements epochGroup.
func (g shareGroup) Configure(settings *Settings, own map[string]string) {
	g.SetSettings(shareSettings(settings, own))
}

// Answer implements epochGroup.
func (g shareGroup) Answer(now time.Time, client classic.Client, body any, at topics) any {
	switch r := body.(type) {
	case *kmsg.ShareGroupHeartbeatRequest:
		return g.Heartbeat(now, client, r, at)
	case share.Describe:
		return g.Describe(at)
	case share.Partitions:
		return g.Initialized()
	case share.AlterOffsets:
		if g.Size() > 0 {
			return protocol.NonEmptyGroup
		}
		return stateOpID(g.Alter(r, at))
	case share.DeleteOffsets:
		if g.Size() > 0 {
			return protocol.NonEmptyGroup
		}
		return stateOpID(g.DropTopics(r.Topics, at))
	case Delete:
		if g.Size() > 0 {
			return protocol.NonEmptyGroup
		}
		if number := g.DropAll(at); number > 0 {
			return stateOpID(number)
		}
	}
	return nil
}

// stateOpID is the result of a request whose response must wait for the share-state operation with this
// number. Zero means that no operation is needed.
type stateOpID uint64

// blockedRequest is a request that waits for its share-state operation. No other request is handled
// meanwhile, because this request was accepted on the condition that the group is empty.
type blockedRequest struct {
	op    uint64
	asked queued
}

// stateOpDone is the internal event that a share-state operation has ended.
type stateOpDone struct {
	number   uint64
	outcomes share.Outcomes
}

// await makes a request wait for its share-state operation. If the batch is not committed, the operation
// never starts and the request fails.
func (c *core) await(number stateOpID, q queued) {
	if number == 0 {
		c.answer(q.ticket, protocol.None, share.Outcomes{})
		return
	}
	c.epochBased.waiting = &blockedRequest{uint64(number), q}
	c.epochBased.addRollback(func() {
		c.epochBased.waiting = nil
		c.answer(q.ticket, protocol.CoordinatorNotAvailable, nil)
	})
}

// stateOps returns the share-state operations that are ready to start.
func (c *core) stateOps() []share.StateOp {
	if c.shares() == nil {
		return nil
	}
	return c.shares().TakeStateOps()
}

// finish puts the result of a share-state operation at the front of the queue.
func (c *core) finish(now time.Time, number uint64, outcomes share.Outcomes) {
	if c.shares() == nil {
		return
	}
	c.epochBased.queue = slices.Insert(c.epochBased.queue, 0, queued{body: stateOpDone{number, outcomes}})
	c.drainQueue(now)
}

// blocked reports whether the next request has to wait for a share-state operation.
func (n *epochBased) blocked() bool {
	if n.waiting == nil || len(n.queue) == 0 {
		return false
	}
	_, ends := n.queue[0].body.(stateOpDone)
	return !ends
}

// stateOpDone applies the result of a share-state operation and responds to the request that waits for it. A
// Delete is queued again instead, now that no partition has state for the group.
func (c *core) stateOpDone(now time.Time, m stateOpDone) {
	if c.shares() == nil {
		return
	}
	c.shares().Finish(now, m.number, m.outcomes)
	waits := c.epochBased.waiting
	if waits == nil || waits.op != m.number {
		return
	}
	c.epochBased.waiting = nil
	if _, deletes := waits.asked.body.(Delete); !deletes {
		c.answer(waits.asked.ticket, protocol.None, m.outcomes)
		return
	}
	if code := m.outcomes.Failure(); code != protocol.None {
		c.answer(waits.asked.ticket, code, nil)
		return
	}
	c.epochBased.queue = slices.Insert(c.epochBased.queue, 0, waits.asked)
}

// topicsDeleted is the internal event that topics have been deleted.
type topicsDeleted struct{ ids []records.TopicID }

// forgetShares tells a share group about deleted topics, whose share state was deleted with them.
func (c *core) forgetShares(now time.Time, ids []records.TopicID) {
	if c.shares() != nil && len(ids) > 0 {
		c.epochBased.queue = append(c.epochBased.queue, queued{body: topicsDeleted{ids}})
		c.drainQueue(now)
	}
}
