package sharepartition

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// onProposed dispatches the Raft group's reply to a read or write of the share state.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	token, open := a.proposals.Take(m)
	switch m.Token = token; {
	case !open:
	case m.Token == readState:
		a.onRead(c, m)
	case m.Token == writeStart:
		a.onStartWritten(c, m)
	case m.Token == checkLeadership:
		a.onLeadershipChecked(m)
	default:
		a.onWritten(c, m)
	}
}

// onRead opens the window from the durable state. A new group has no start offset yet, so onRead resolves
// share.auto.offset.reset and writes the result before any record is acquired. Otherwise the next leader
// could resolve a later offset and skip the records in between.
func (a *Actor) onRead(c *kit.Context, m group.Proposed) {
	read, _ := m.Result.(partition.SharesRead)
	isQueue := a.replica.Config().Queue.Serves(a.options.Group)
	switch {
	case m.Err != nil, a.replica.Restoring(a.replica.View()):
		a.giveUpLoad(c)
		return
	case read.State == nil && isQueue && a.stash.Len() == 0:
		a.epoch, a.isUninitialized = read.Epoch, true
		a.open(c, &shares.State{})
		return
	case read.State == nil:
		a.failLoad(protocol.UnknownTopicOrPartition)
		return
	}
	a.epoch, a.state = read.Epoch, read.State.Epoch
	if read.State.Start >= 0 {
		a.open(c, read.State)
		return
	}
	reset := a.settings().Start
	reset.Earliest = reset.Earliest || isQueue // A queue skips no job.
	start, err := resolveStartOffset(reset, a.replica.View(), c.Now())
	if a.maybeAwaitRemoteFetch(c, err) {
		return
	}
	if err != nil {
		c.Log().Error().Err(err).Str("group", a.options.Group).Str("topic", a.replica.Topic).
			Int32("partition", a.replica.Partition).Msg("cannot find out where a share group begins")
		a.failLoad(protocol.KafkaStorageError)
		return
	}
	a.startOffset = start
	a.propose(c, writeStart, partition.WriteShares{
		Group: a.options.Group, StateEpoch: a.state, Epoch: a.epoch, Start: start,
	})
}

// onRemoteFetched resumes after a remote fetch; endTurn then notifies the waiters. If the fetch was needed to
// resolve the start offset, the load starts over.
func (a *Actor) onRemoteFetched(c *kit.Context) {
	waited := a.fetchingRemote
	if a.fetchingRemote = false; waited && a.window == nil {
		a.propose(c, readState, partition.ReadShares{Group: a.options.Group})
	}
}

// resolveStartOffset resolves share.auto.offset.reset to the start offset of a new group.
func resolveStartOffset(start kafkaconfig.Start, view *partitionlog.View, now time.Time,
) (protocol.Offset, error) {
	switch {
	case start.Earliest:
		return view.Start(), nil
	case start.Since > 0:
		offset, _, _, found, err := view.ByTimestamp(now.Add(-start.Since).UnixMilli())
		if err != nil || found {
			return offset, err
		}
	}
	return view.End(), nil
}

func (a *Actor) onStartWritten(c *kit.Context, m group.Proposed) {
	if m.Err != nil {
		a.giveUpLoad(c)
		return
	}
	a.open(c, &shares.State{Epoch: a.state, Start: a.startOffset})
}

// giveUpLoad stops the actor. The manager hears of it before the callers, whose retries thus meet a backoff.
func (a *Actor) giveUpLoad(c *kit.Context) {
	a.stopping = true
	c.Parent().Tell(LoadFailed{a.options.Key})
}

// failLoad fails the stashed requests with code and stops the actor. The next request loads the state again.
func (a *Actor) failLoad(code protocol.Code) {
	a.stopping = true
	for _, message := range a.stash.Take() {
		switch m := message.(type) {
		case Acquire:
			m.ReplyTo.Tell(Acquired{Token: m.Token, Code: code})
		case Acknowledge:
			m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: code})
		}
	}
}

// onWritten commits or rolls back a state write and replies to its callers. Writes commit in order, but the
// rejection of a later write may arrive while an earlier write is still being replicated.
func (a *Actor) onWritten(c *kit.Context, m group.Proposed) {
	at := -1
	for i := range a.writes {
		if uint64(a.writes[i].number) == m.Token {
			at = i
		}
	}
	if at < 0 {
		return
	}
	write := a.writes[at]
	a.writes = append(a.writes[:at], a.writes[at+1:]...)
	if m.Err == nil {
		write.reply(protocol.None)
		a.sendToDLQ(c, write.causes, a.window.Commit(write.number)...)
		a.settle(c)
		a.reportDropped(c)
		return
	}
	code := codeOf(m.Err)
	write.reply(code)
	if code == protocol.NotLeaderOrFollower {
		a.stopping = true
		return
	}
	a.window.Rollback(write.number)
}

// reportDropped logs the records that no consumer has finished and no dead-letter queue gets. A consumer
// cannot report them all, since it may have died, or never have received their last delivery.
func (a *Actor) reportDropped(c *kit.Context) {
	if dropped := a.window.TakeDropped(); dropped.Records > 0 {
		c.Log().Warn().Str("group", a.options.Group).Str("topic", a.replica.Topic).
			Int32("partition", a.replica.Partition).Int64("first_offset", int64(dropped.First)).
			Int64("records", dropped.Records).
			Msg("records have reached the delivery limit of a share group without a dead-letter topic")
		c.Publish(events.Event{
			Kind: events.RecordsSkipped, Text: "a share group has given up records", Count: dropped.Records,
			Cause:  "they have reached its delivery limit, and it has no dead-letter topic",
			Groups: []string{a.options.Group}, Topics: []string{a.replica.Topic},
		})
	}
}

// codeOf returns the error code that consumers get for a failed state write. A share state that was
// reinitialized or deleted is reported like a leader change.
func codeOf(err error) protocol.Code {
	if errors.Is(err, group.ErrBusy) {
		return protocol.CoordinatorNotAvailable
	}
	return protocol.NotLeaderOrFollower
}
