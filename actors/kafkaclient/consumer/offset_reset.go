package consumer

import (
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
		f.listOffset(c, one, latestTimestamp, 0, func(c *kit.Context, end int64) {
			if one.offset <= end {
				f.onError(c, one, protocol.Errorf(protocol.OffsetNotAvailable, ""))
				return
			}
			log.Error().Int64("log_end", end).Msg("the group's offset is beyond the end of the log; resetting it")
			f.seekStart(c, one)
		})
	})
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
