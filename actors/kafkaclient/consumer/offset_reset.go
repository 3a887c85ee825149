package consumer

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// The timestamps by which ListOffsets asks for the two ends of a log.
const (
	latestTimestamp   = -1
	earliestTimestamp = -2
)

// A leader is confirmed by leaderChecks metadata refreshes, which rotate through several brokers.
const (
	leaderChecks     = 20
	leaderCheckPause = 500 * time.Millisecond
)

// seekStart moves a cursor to where Options.From says.
func (f *fetcher) seekStart(c *kit.Context, one *cursor) {
	timestamp := int64(earliestTimestamp)
	if f.options.From == kafkaclient.Latest {
		timestamp = latestTimestamp
	}
	f.listOffset(c, one, timestamp, f.isolation(), func(c *kit.Context, offset int64) { f.seek(c, one, offset) })
}

// seek also has the new position committed. Otherwise a restart with Latest would skip the records that have
// arrived since.
func (f *fetcher) seek(c *kit.Context, one *cursor, offset int64) {
	one.offset, f.changed = offset, c.Now()
	one.actor.Tell(fetched{from: offset, next: offset})
	f.poll(c)
}

// onOutOfRange moves a cursor that is outside its log, and logs that. It asks the leader for both ends first,
// because a replica that lags reports the same error.
func (f *fetcher) onOutOfRange(c *kit.Context, one *cursor) {
	log := c.Log().With().Str("topic", one.topic.Name).Int32("partition", one.id.index).
		Int64("offset", one.offset).Logger()
	f.listOffset(c, one, earliestTimestamp, 0, func(c *kit.Context, start int64) {
		if one.offset < start {
			log.Error().Int64("log_start", start).
				Msg("records were deleted before the group consumed them; continuing with the oldest record")
			f.seek(c, one, start)
			return
		}
		leader := one.topic.Leader(one.id.index)
		f.listOffset(c, one, latestTimestamp, 0, func(c *kit.Context, end int64) {
			if one.offset <= end {
				f.onError(c, one, protocol.Errorf(protocol.OffsetNotAvailable, ""))
				return
			}
			f.confirmLeader(c, one, leader, leaderChecks, func(c *kit.Context) {
				log.Error().Int64("log_end", end).Msg("the group's offset is beyond the end of the log; resetting it")
				f.seekStart(c, one)
			})
		})
	})
}

// confirmLeader suspends a cursor, and calls then if its partition keeps the leader. Otherwise the cursor
// fetches again. A deposed leader that is cut off has a short log, and its own metadata still names it.
func (f *fetcher) confirmLeader(c *kit.Context, one *cursor, leader kafkaclient.Leader, checks int,
	then func(*kit.Context),
) {
	one.suspended = false
	switch {
	case one.actor.IsZero() || one.topic.Leader(one.id.index) != leader:
		f.poll(c)
	case checks == 0:
		then(c)
	default:
		one.suspended = true
		f.metadata.Refresh(c)
		c.After(leaderCheckPause, kafkaclient.Continuation(func(c *kit.Context) {
			f.confirmLeader(c, one, leader, checks-1, then)
		}))
	}
}

// listOffset suspends a cursor until its leader has responded. It calls then only after a success.
func (f *fetcher) listOffset(c *kit.Context, one *cursor, timestamp int64, isolation int8,
	then func(*kit.Context, int64),
) {
	leader := one.topic.Leader(one.id.index)
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp, p.CurrentLeaderEpoch = one.id.index, timestamp, leader.Epoch
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	request.Topics = []kmsg.ListOffsetsRequestTopic{
		{Topic: one.topic.Name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}},
	}
	one.suspended = true
	call := kafkaclient.Call{Address: leader.Address, Request: request}
	kafkaclient.Send(c, f.options.Transport, call, func(c *kit.Context, r *kmsg.ListOffsetsResponse, err error) {
		one.suspended = false
		if err == nil && (len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1) {
			err = errUnanswered
		}
		if err == nil {
			err = kafkaclient.ErrorOf(r.Topics[0].Partitions[0].ErrorCode, nil)
		}
		if err != nil {
			f.onError(c, one, err)
			return
		}
		then(c, r.Topics[0].Partitions[0].Offset)
	})
}
