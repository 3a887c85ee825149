package groupactor

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/classic"
	"github.com/chronik-go/chronik/actors/groups/records"
	"github.com/chronik-go/chronik/actors/groups/share"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol"
)

// sharers is a share group. Its offsets are kept by the leaders of the partitions, whom it has to ask.
type sharers struct{ *share.Group }

var _ modern = sharers{}

var shareKind = kind{
	begin: func(c *core, _ time.Time, body any, _ topics) (modern, error) {
		r, beats := body.(*kmsg.ShareGroupHeartbeatRequest)
		if c.classic.Size() > 0 || c.classic.Recorded() || !c.keepsNothing() || beats && r.MemberEpoch != 0 {
			return nil, protocol.Errorf(protocol.GroupIDNotFound, "Group %s is not a share group.", c.id)
		}
		return sharers{share.New(c.id, shareRules(c.settings, c.settings.Image().GroupConfigs(c.id)))}, nil
	},
	refused: func(body any, err error) any {
		if _, beats := body.(*kmsg.ShareGroupHeartbeatRequest); beats {
			return share.Refused(err)
		}
		return OtherType{}
	},
	restore: func(c *core, values map[records.ModernKey][]byte, now time.Time) (modern, error) {
		rules := shareRules(c.settings, c.settings.Image().GroupConfigs(c.id))
		group, err := share.Restore(c.id, values, rules, now)
		return sharers{group}, err
	},
}

// shares returns the group if it is a share group, nil if not.
func (c *core) shares() *share.Group {
	group, _ := c.newer.group.(sharers)
	return group.Group
}

// shareRules are the broker's rules for share groups, with the group's own configs in their place.
func shareRules(settings *Settings, own map[string]string) *share.Settings {
	configs := kafkaconfig.ShareOf(settings.Image(), settings.NodeID, own)
	return &share.Settings{
		Session: configs.Session, Heartbeat: configs.Heartbeat, Interval: configs.Interval,
		MaxSize: configs.MaxSize,
	}
}

// Type implements modern.
func (sharers) Type() string { return "share" }

// Committers implements modern: nobody commits offsets.
func (sharers) Committers() committers { return nil }

// Tick implements modern.
func (g sharers) Tick(now time.Time, at topics) { g.Group.Tick(now, at) }

// Configure implements modern.
func (g sharers) Configure(settings *Settings, own map[string]string) {
	g.Use(shareRules(settings, own))
}

// Answer implements modern.
func (g sharers) Answer(now time.Time, client classic.Client, body any, at topics) any {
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
		return errand(g.Alter(r, at))
	case share.DeleteOffsets:
		if g.Size() > 0 {
			return protocol.NonEmptyGroup
		}
		return errand(g.DropTopics(r.Topics, at))
	case Delete:
		if g.Size() > 0 {
			return protocol.NonEmptyGroup
		}
		if number := g.DropAll(at); number > 0 {
			return errand(number)
		}
	}
	return nil
}

// errand is the result of a request that is answered when the leaders of partitions have done something, by
// its number. 0: there was nothing to do.
type errand uint64

// errandOf is that request with its errand. No other request is handled meanwhile: this one was let pass
// because the group has no members.
type errandOf struct {
	errand uint64
	asked  queued
}

// finished is the body of an internal request without an asker: the end of an errand.
type finished struct {
	number   uint64
	outcomes share.Outcomes
}

// await has a request wait for its errand. If the records that go with it are not committed, there is none.
func (c *core) await(number errand, q queued) {
	if number == 0 {
		c.answer(q.ticket, protocol.None, share.Outcomes{})
		return
	}
	c.newer.waiting = &errandOf{uint64(number), q}
	c.newer.orElse(func() {
		c.newer.waiting = nil
		c.answer(q.ticket, protocol.CoordinatorNotAvailable, nil)
	})
}

// errands returns what the leaders of partitions are to do now.
func (c *core) errands() []share.Errand {
	if c.shares() == nil {
		return nil
	}
	return c.shares().Errands()
}

// finish takes note of the end of an errand, before anything else.
func (c *core) finish(now time.Time, number uint64, outcomes share.Outcomes) {
	if c.shares() == nil {
		return
	}
	c.newer.queue = slices.Insert(c.newer.queue, 0, queued{body: finished{number, outcomes}})
	c.work(now)
}

// blocked tells whether the next request has to wait for the end of an errand.
func (n *newer) blocked() bool {
	if n.waiting == nil || len(n.queue) == 0 {
		return false
	}
	_, ends := n.queue[0].body.(finished)
	return !ends
}

// finished does it, and answers the request that waits for it. One to delete the group is handled again: now
// no partition keeps state for it.
func (c *core) finished(now time.Time, m finished) {
	if c.shares() == nil {
		return
	}
	c.shares().Finish(now, m.number, m.outcomes)
	waits := c.newer.waiting
	if waits == nil || waits.errand != m.number {
		return
	}
	c.newer.waiting = nil
	if _, deletes := waits.asked.body.(Delete); !deletes {
		c.answer(waits.asked.ticket, protocol.None, m.outcomes)
		return
	}
	if code := m.outcomes.Failure(); code != protocol.None {
		c.answer(waits.asked.ticket, code, nil)
		return
	}
	c.newer.queue = slices.Insert(c.newer.queue, 0, waits.asked)
}

// gone is the body of an internal request without an asker: topics have been deleted.
type gone struct{ ids []records.TopicID }

// forgetShares has a share group take note of that. Their state is gone with them.
func (c *core) forgetShares(now time.Time, ids []records.TopicID) {
	if c.shares() != nil && len(ids) > 0 {
		c.newer.queue = append(c.newer.queue, queued{body: gone{ids}})
		c.work(now)
	}
}
