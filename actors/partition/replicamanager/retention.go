package replicamanager

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// retention runs the retention sweeps, and publishes each deletion once it has been committed.
type retention struct {
	expiring map[wal.GroupID]events.Event // the deletions that the last sweep has proposed

	suspension func() image.Suspension // Options.Suspension
}

// sweep proposes a new log start offset for every local leader that has more data than its retention
// allows. It also proposes to expire idle producers (producer.id.expiration.ms). Followers apply both when
// the proposals commit, unless their disk is full. The check costs a few atomic operations per
// replica, and sends no message if there is nothing to delete and no producer state.
func (r *retention) sweep(c *kit.Context, index *groupIndex, producerExpiration time.Duration) {
	var suspension image.Suspension
	if r.suspension != nil {
		suspension = r.suspension()
	}
	now := c.Now().UnixMilli()
	r.expiring = map[wal.GroupID]events.Event{}
	silent := now - producerExpiration.Milliseconds()
	for replica := range index.eachReplica {
		r.retain(c, replica, now, silent, suspension.Keeps(replica.Topic))
	}
}

// retain applies retention to one replica, and expires the producers that have been idle since the time
// silent. Both times are Unix milliseconds.
func (r *retention) retain(c *kit.Context, replica *partition.Replica, now, silent int64, isSuspended bool) {
	c.Guard(func() { replica.CheckFollowerRetention(now, isSuspended) })
	view := replica.View()
	if view == nil || !replica.Leadership().Ready {
		return
	}
	if view.Producers() > 0 {
		replica.Core.Tell(group.Propose{Request: partition.ExpireProducers{Before: silent}, ReplyTo: c.Self()})
	}
	start, expired := replica.Expired(now, replica.Config().Log)
	if !expired || isSuspended {
		return
	}
	c.Log().Debug().Str("topic", replica.Topic).Int32("partition", replica.Partition).
		Int64("log_start", int64(start)).Msg("retention advances the log start")
	r.expiring[replica.Group] = events.Event{
		Kind: events.RecordsExpired, Text: "retention has deleted records", Cause: limitsOf(replica.Config().Log),
		Count: int64(start - view.Start()), Topics: []string{replica.Topic},
	}
	group.Call(replica.Core, 0, group.Propose{
		Request: partition.DeleteRecords{Offset: start}, ReplyTo: c.Self(), Token: uint64(replica.Group),
	})
}

func limitsOf(config partitionlog.Config) string {
	var limits []string
	if config.RetentionMs >= 0 {
		limits = append(limits, fmt.Sprint("retention.ms is ", config.RetentionMs))
	}
	if config.RetentionBytes >= 0 {
		limits = append(limits, fmt.Sprint("retention.bytes is ", config.RetentionBytes))
	}
	return strings.Join(limits, ", and ")
}

// onProposed publishes a deletion, or logs a rejected proposal. The next sweep retries that.
func (r *retention) onProposed(c *kit.Context, m group.Proposed) {
	if deletion, is := r.expiring[wal.GroupID(m.Token)]; is && m.Err == nil {
		c.Publish(deletion)
	}
	delete(r.expiring, wal.GroupID(m.Token))
	if m.Err != nil {
		c.Log().Debug().Err(m.Err).Msg("retention could not advance the log start or expire producers")
	}
}
