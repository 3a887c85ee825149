package sharepartition

import (
	"errors"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// onProposed takes the answer of the partition's group to the oldest question or write.
func (a *Actor) onProposed(c *kit.Context, m group.Proposed) {
	switch {
	case m.Token == readState:
		a.onRead(c, m)
	case m.Token == writeStart:
		a.onBegun(c, m)
	default:
		a.onWritten(c, m)
	}
}

// onRead opens the window, or finds out where a new group begins. That is written first: another leader would
// otherwise begin elsewhere, and leave out what came in between.
func (a *Actor) onRead(c *kit.Context, m group.Proposed) {
	read, _ := m.Result.(partition.SharesRead)
	switch {
	case m.Err != nil, a.replica.Restoring(a.replica.View()):
		a.over = true
		return
	case read.State == nil:
		a.refuse(protocol.UnknownTopicOrPartition)
		return
	}
	a.epoch, a.state = read.Epoch, read.State.Epoch
	if read.State.Start >= 0 {
		a.open(c, read.State)
		return
	}
	start, err := find(a.settings().Start, a.replica.View(), c.Now())
	if a.maybeRecall(c, err) {
		return
	}
	if err != nil {
		c.Log().Error().Err(err).Str("group", a.options.Group).Str("topic", a.replica.Topic).
			Int32("partition", a.replica.Partition).Msg("cannot find out where a share group begins")
		a.refuse(protocol.KafkaStorageError)
		return
	}
	a.begin = start
	a.propose(c, writeStart, partition.WriteShares{
		Group: a.options.Group, StateEpoch: a.state, Epoch: a.epoch, Start: start,
	})
}

// onRecalled goes on with records from the bucket: settle calls who waits. If they were needed to find where
// the group begins, that starts over.
func (a *Actor) onRecalled(c *kit.Context) {
	waited := a.recalling
	if a.recalling = false; waited && a.window == nil {
		a.propose(c, readState, partition.ReadShares{Group: a.options.Group})
	}
}

// find returns the offset at which a group begins.
func find(start kafkaconfig.Start, view *partitionlog.View, now time.Time) (protocol.Offset, error) {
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

func (a *Actor) onBegun(c *kit.Context, m group.Proposed) {
	if m.Err != nil {
		a.over = true
		return
	}
	a.open(c, &shares.State{Epoch: a.state, Start: a.begin})
}

// refuse answers everybody with a code, and ends: the next question reads the state again.
func (a *Actor) refuse(code protocol.Code) {
	a.over = true
	for _, message := range a.early.Take() {
		switch m := message.(type) {
		case Acquire:
			m.ReplyTo.Tell(Acquired{Token: m.Token, Code: code})
		case Acknowledge:
			m.ReplyTo.Tell(Acknowledged{Token: m.Token, Code: code})
		}
	}
}

// onWritten ends a write. Those of one leader end in their order, but a refusal may overtake one that is
// being replicated.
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
		write.answer(protocol.None)
		for _, letter := range a.window.Commit(write.number) {
			a.send(c, letter)
		}
		return
	}
	code := codeOf(m.Err)
	write.answer(code)
	if code == protocol.NotLeaderOrFollower {
		a.over = true
		return
	}
	a.window.Undo(write.number)
}

// codeOf returns what workers are told of a write that was refused. If the state of the group has begun anew,
// or is gone, it is as if another leader had come.
func codeOf(err error) protocol.Code {
	if errors.Is(err, group.ErrBusy) {
		return protocol.CoordinatorNotAvailable
	}
	return protocol.NotLeaderOrFollower
}
