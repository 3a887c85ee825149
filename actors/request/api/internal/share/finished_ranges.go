package share

import (
	"slices"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/internal/finished"
	"github.com/chronik-go/chronik/protocol"
)

// rangesPerWrite keeps one entry of the Raft log well below the size of a message between replicas.
const rangesPerWrite = 32 << 10

// finishedOf returns the finished ranges of a state, which may be nil.
func finishedOf(state *shares.State) finished.Ranges {
	if state == nil {
		return ""
	}
	var list []finished.Range
	for _, b := range state.Batches {
		if b.IsComplete() {
			list = append(list, finished.Range{Start: int64(b.First), End: int64(b.Last) + 1})
		}
	}
	return finished.Of(list...)
}

// stateCopy gives a share-partition a start offset and finished ranges, by these proposals:
//
//	ReadShares    always, since the delta refers to the stored ranges
//	InitShares    unless the new state only adds to the stored one, as it does in most rounds of a mirror
//	WriteShares   the ranges that are missing then, rangesPerWrite at a time
//
// An interruption leaves some ranges out. Their jobs are delivered again, and none is lost.
type stateCopy struct {
	init  partition.InitShares
	delta []byte
	epoch protocol.LeaderEpoch // in which the state was read
	left  []finished.Range     // not proposed yet
}

// begin returns the proposal that follows the read, or nil if nothing changes. end is that of the log.
func (s *stateCopy) begin(read partition.SharesRead, end protocol.Offset) (any, protocol.Code) {
	stored, start := read.State, int64(s.init.Start)
	have := finishedOf(stored)
	wanted, err := have.Apply(s.delta)
	switch {
	case err != nil || start < 0:
		return nil, protocol.InvalidRequest
	case wanted.Within(start, int64(end)) != wanted: // The records that get those offsets would be skipped.
		return nil, protocol.OffsetOutOfRange
	}
	s.epoch = read.Epoch
	isUnfinished := func(b shares.Batch) bool { return !b.IsComplete() }
	if stored == nil || stored.Epoch > s.init.StateEpoch || stored.Start > s.init.Start ||
		slices.ContainsFunc(stored.Batches, isUnfinished) || have.From(start).Without(wanted) != "" {
		s.left = wanted.List()
		return s.init, protocol.None
	}
	if s.left = wanted.Without(have).List(); len(s.left) == 0 && stored.Start == s.init.Start {
		return nil, protocol.None
	}
	return s.nextWrite(), protocol.None
}

func (s *stateCopy) nextWrite() partition.WriteShares {
	write := partition.WriteShares{
		Group: s.init.Group, StateEpoch: s.init.StateEpoch, Epoch: s.epoch, Start: s.init.Start,
	}
	for _, one := range s.left[:min(len(s.left), rangesPerWrite)] {
		write.Batches = append(write.Batches, shares.Batch{
			First: protocol.Offset(one.Start), Last: protocol.Offset(one.End - 1),
			State: shares.Acknowledged, Deliveries: 1,
		})
	}
	s.left = s.left[len(write.Batches):]
	return write
}
