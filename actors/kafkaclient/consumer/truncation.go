package consumer

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// maxEpochs bounds the leader epochs that a cursor remembers. It forgets the oldest.
const maxEpochs = 16

// epochStart is the first offset that a cursor has fetched in a leader epoch.
type epochStart struct {
	epoch  int32
	offset int64
}

// pass moves the cursor past a fetched batch.
func (one *cursor) pass(next position) {
	if next.epoch != one.epoch {
		if len(one.epochs) == maxEpochs {
			one.epochs = one.epochs[1:]
		}
		one.epochs = append(one.epochs, epochStart{next.epoch, one.offset})
	}
	one.position = next
}

// lastCommon returns the last position that the cursor's records share with a log in which epoch is the
// latest epoch up to the cursor's, and ends at end. The records of later epochs are not in that log.
func (one *cursor) lastCommon(epoch int32, end int64) position {
	common := position{min(one.offset, end), epoch}
	for _, start := range one.epochs {
		if start.epoch > epoch && epoch != noEpoch {
			common.offset = min(common.offset, start.offset)
		}
	}
	return common
}

// onDiverged handles the leader's answer that epoch ends at end (KIP-320). For an epoch before the first of
// a log, Chronik answers with the end of the log, although all records up to there are new to the cursor.
func (f *fetcher) onDiverged(c *kit.Context, one *cursor, leader kafkaclient.Leader, epoch int32, end int64) {
	f.listOffset(c, one, requests.LogStart, 0, func(c *kit.Context, start position) {
		if start.offset < end && start.epoch > epoch {
			epoch, end = noEpoch, start.offset
		}
		f.rewind(c, one, leader, epoch, end)
	})
}

// rewind moves a cursor back to where the leader's log differs from the fetched records. A leader that was
// elected after those records has all that were acknowledged, unless the log was truncated. Any other leader
// may be a deposed one.
func (f *fetcher) rewind(c *kit.Context, one *cursor, leader kafkaclient.Leader, epoch int32, end int64) {
	checks := leaderChecks
	if leader.Epoch > one.epoch {
		checks = 0
	}
	f.confirmLeader(c, one, leader, checks, func(c *kit.Context) {
		common := one.lastCommon(epoch, end)
		one.claim.report(c, kafkaclient.RecordsLost, common.offset, fmt.Errorf(
			"the log was truncated: it lacks the records of leader epoch %d that the group has fetched up to "+
				"offset %d; continuing at offset %d", one.epoch, one.offset, common.offset))
		f.seek(c, one, common)
	})
}

// checkLogStart lets a cursor enter a new leader epoch, unless the log begins before the cursor with a later
// epoch than the cursor's. Such a log has lost all its earlier epochs, for which Chronik reports no
// divergence.
func (f *fetcher) checkLogStart(c *kit.Context, one *cursor, epoch int32) {
	f.listOffset(c, one, requests.LogStart, 0, func(c *kit.Context, start position) {
		if start.offset < one.offset && start.epoch > one.epoch {
			f.rewind(c, one, one.leader(), noEpoch, start.offset)
			return
		}
		one.checkedEpoch = epoch
		f.poll(c)
	})
}

// checkEpoch asks the leader where the epoch of a cursor ends. A fetch does not tell that if the leader has
// no record of that epoch or a later one.
func (f *fetcher) checkEpoch(c *kit.Context, one *cursor) {
	leader := one.leader()
	p := kmsg.NewOffsetForLeaderEpochRequestTopicPartition()
	p.Partition, p.CurrentLeaderEpoch, p.LeaderEpoch = one.id.index, leader.Epoch, one.epoch
	request := &kmsg.OffsetForLeaderEpochRequest{ReplicaID: -1, Topics: []kmsg.OffsetForLeaderEpochRequestTopic{
		{Topic: one.topic.Name, Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{p}},
	}}
	one.suspended = true
	call := kafkaclient.Call{Address: leader.Address, Request: request}
	kafkaclient.Send(c, f.options.Transport, call,
		func(c *kit.Context, r *kmsg.OffsetForLeaderEpochResponse, err error) {
			if one.suspended = false; err == nil && (len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1) {
				err = errUnanswered
			}
			if err == nil {
				err = kafkaclient.ErrorOf(r.Topics[0].Partitions[0].ErrorCode, nil)
			}
			if err != nil {
				f.onError(c, one, err)
				return
			}
			p := &r.Topics[0].Partitions[0]
			f.onEpochEnd(c, one, leader, p.LeaderEpoch, p.EndOffset)
		})
}

func (f *fetcher) onEpochEnd(c *kit.Context, one *cursor, leader kafkaclient.Leader, epoch int32, end int64) {
	known := epoch >= 0 && end >= 0
	switch {
	case known && (epoch < one.epoch || end < one.offset):
		f.onDiverged(c, one, leader, epoch, end)
	case leader.Epoch >= one.epoch: // The log has no record to compare with, so only the offset counts.
		one.epoch = noEpoch
		f.onError(c, one, protocol.Errorf(protocol.OffsetNotAvailable, ""))
	default:
		f.confirmLeader(c, one, leader, leaderChecks, func(c *kit.Context) {
			one.claim.report(c, kafkaclient.RecordsLost, one.offset, fmt.Errorf(
				"the log has gone back from leader epoch %d to %d, so its records before offset %d may differ "+
					"from those that the group has consumed", one.epoch, leader.Epoch, one.offset))
			f.seek(c, one, position{one.offset, noEpoch})
		})
	}
}
