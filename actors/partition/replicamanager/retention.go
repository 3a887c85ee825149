package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// onRetain proposes a new log start offset for every local leader that has more data than its retention
// allows. It also proposes to expire idle producers (producer.id.expiration.ms). Followers apply both when
// the proposals commit, unless their disk is full. The check costs a few atomic operations per
// replica, and sends no message if there is nothing to delete and no producer state.
func (a *Actor) onRetain(c *kit.Context) {
	now := c.Now().UnixMilli()
	silent := now - a.options.ProducerExpiration().Milliseconds()
	a.options.Table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			a.retain(c, replica, now, silent)
		}
		return true
	})
}

// retain applies retention to one replica, and expires the producers that have been idle since the time
// silent. Both times are Unix milliseconds.
func (a *Actor) retain(c *kit.Context, replica *partition.Replica, now, silent int64) {
	if replica == nil {
		return
	}
	a.guard(func() { replica.CheckFollowerRetention(now) })
	view := replica.View()
	if view == nil || !replica.Leadership().Ready {
		return
	}
	if view.Producers() > 0 {
		replica.Core.Tell(group.Propose{Request: partition.ExpireProducers{Before: silent}, ReplyTo: c.Self()})
	}
	start, expired := view.Expired(now, replica.Config().Log)
	if !expired {
		return
	}
	c.Log().Debug().Str("topic", replica.Topic).Int32("partition", replica.Partition).
		Int64("log_start", int64(start)).Msg("retention advances the log start")
	replica.Core.Tell(group.Propose{Request: partition.DeleteRecords{Offset: start}, ReplyTo: c.Self()})
}

// onRetained logs a rejected proposal. The next sweep retries it.
func (a *Actor) onRetained(c *kit.Context, m group.Proposed) {
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Msg("retention could not advance the log start or expire producers")
	}
}
