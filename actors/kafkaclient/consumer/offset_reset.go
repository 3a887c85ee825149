package consumer

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

// A leader is confirmed by leaderChecks metadata refreshes, which rotate through several brokers.
const (
	leaderChecks     = 20
	leaderCheckPause = 500 * time.Millisecond
)

var errFormerOffset = errors.New(
	"the committed offset is that of a deleted topic of this name; continuing with the oldest record")

// seekStart moves a cursor to where Options.From says. All records of a topic that was created again are
// newer than the group.
func (f *fetcher) seekStart(c *kit.Context, one *cursor) {
	timestamp := int64(requests.LogStart)
	if f.options.From == kafkaclient.Latest && !one.claim.recreated {
		timestamp = requests.LogEnd
	}
	f.listOffset(c, one, timestamp, f.isolation(), func(c *kit.Context, at position) {
		f.seek(c, one, position{at.offset, noEpoch})
	})
}

// seek also has the new position committed. Otherwise a restart with Latest would skip the records that have
// arrived since.
func (f *fetcher) seek(c *kit.Context, one *cursor, to position) {
	one.position, f.changed = to, c.Now()
	one.epochs = slices.DeleteFunc(one.epochs, func(e epochStart) bool { return e.epoch > to.epoch })
	if !one.unconfirmed {
		one.actor.Tell(fetched{from: to})
	}
	f.poll(c)
}

// onOutOfRange moves a cursor that is outside its log, and reports that. It asks the leader for both ends
// first, because a replica that lags reports the same error.
func (f *fetcher) onOutOfRange(c *kit.Context, one *cursor) {
	f.listOffset(c, one, requests.LogStart, 0, func(c *kit.Context, at position) {
		switch start := at.offset; {
		case one.offset < start:
			one.claim.report(c, kafkaclient.RecordsLost, one.offset, fmt.Errorf(
				"the records from offset %d up to %d were deleted before the group consumed them", one.offset, start))
			f.seek(c, one, position{start, noEpoch})
		case one.epoch != noEpoch:
			f.checkEpoch(c, one)
		default:
			f.checkEnd(c, one)
		}
	})
}

func (f *fetcher) checkEnd(c *kit.Context, one *cursor) {
	leader := one.leader()
	f.listOffset(c, one, requests.LogEnd, 0, func(c *kit.Context, at position) {
		end := at.offset
		if one.offset <= end {
			f.onError(c, one, protocol.Errorf(protocol.OffsetNotAvailable, ""))
			return
		}
		f.confirmLeader(c, one, leader, leaderChecks, func(c *kit.Context) {
			one.claim.report(c, kafkaclient.RecordsLost, one.offset, fmt.Errorf(
				"the group's offset is beyond the end of the log, which is %d; resetting it", end))
			f.seekStart(c, one)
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
	case one.actor.IsZero() || one.leader() != leader:
		f.onError(c, one, protocol.Errorf(protocol.NotLeaderOrFollower, ""))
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
	then func(*kit.Context, position),
) {
	one.suspended = true
	f.askOffset(c, one.claim, timestamp, isolation, func(c *kit.Context, at position, err error) {
		if one.suspended = false; err != nil {
			f.onError(c, one, err)
		} else if !one.actor.IsZero() {
			then(c, at)
		}
	})
}

// lookUpEnd updates the end of a partition that is not being fetched. After an error the end stays as it is.
func (f *fetcher) lookUpEnd(c *kit.Context, one *claim) {
	if one.lookingUp {
		return
	}
	one.lookingUp = true
	f.askOffset(c, one, requests.LogEnd, f.isolation(), func(c *kit.Context, end position, err error) {
		if one.lookingUp = false; err != nil {
			f.metadata.Refresh(c)
			return
		}
		one.setEnd(end.offset, c.Now())
	})
}

// askOffset calls then with an offset and the leader epoch of the record at it, not of the one before.
func (f *fetcher) askOffset(c *kit.Context, one *claim, timestamp int64, isolation int8,
	then func(*kit.Context, position, error),
) {
	leader := f.metadata.Topic(one.Topic).Leader(one.Index)
	request := requests.ListOffsets(isolation)
	requests.AddListed(request, one.Topic, one.Index, timestamp).CurrentLeaderEpoch = leader.Epoch
	call := kafkaclient.Call{Address: leader.Address, Request: request}
	kafkaclient.Send(c, f.options.Transport, call, func(c *kit.Context, r *kmsg.ListOffsetsResponse, err error) {
		if err == nil && (len(r.Topics) != 1 || len(r.Topics[0].Partitions) != 1) {
			err = errUnanswered
		}
		if err != nil {
			then(c, noPosition, err)
			return
		}
		p := &r.Topics[0].Partitions[0]
		then(c, position{p.Offset, p.LeaderEpoch}, kafkaclient.ErrorOf(p.ErrorCode, nil))
	})
}
