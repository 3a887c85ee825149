package partition

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition/shares"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/wal"
)

// Invariant: within one Raft group, a committed record stays at its offset. Replays, snapshot transfers,
// uploads and backups all rely on that. So a partition gives up its end only by getting a new group:
//
//	1. The topic is frozen. Once a replica has applied that, nothing changes its log any more.
//	2. Each replica says how far back it can go (OfferTruncation). All become seeds if they agree, or else two.
//	3. The controller stores the new group with its image.Truncation.
//	4. Each seed applies the entries of the former group, and adopts the truncated checkpoint of the result.
//	   Any other replica copies the log from them.
//
// A truncation as an entry of the same group would fail like this: a follower misses the entry, and receives
// a snapshot. It keeps the records that it has, which by then are no longer those of its leader.
//
// If the power fails in step 4, the WAL has either the former group, whose files are unchanged, or the new
// one, whose checkpoint says which files are left over.

// TruncationRequest asks a replica how far back it can go.
type TruncationRequest struct {
	Partition int32           `json:"partition"`
	Group     wal.GroupID     `json:"group"`
	Since     uint64          `json:"since,omitempty"` // of the frozen topic; 0 for a trial
	End       protocol.Offset `json:"end"`
	// Open are the transactions at End. It may lack some that have ended alike in both clusters.
	Open []image.OpenTransaction `json:"open,omitempty"`
	// Last is a batch below End that the other cluster has. A log without it has nothing in common with that.
	Last Fingerprint `json:"last,omitzero"`
}

// TruncationOffer answers a TruncationRequest.
type TruncationOffer struct {
	Partition int32           `json:"partition"`
	Replica   image.ReplicaID `json:"replica"`
	Leads     bool            `json:"leads,omitempty"`
	LogEnd    protocol.Offset `json:"log_end"`
	End       protocol.Offset `json:"end"`               // at most that of the request; see partitionlog.Log.TruncationPoint
	Differs   bool            `json:"differs,omitempty"` // The log lacks TruncationRequest.Last.
}

// OfferTruncation returns false if the replica, which may be nil, is not frozen yet.
func (r *Replica) OfferTruncation(request *TruncationRequest) (offer TruncationOffer, ready bool) {
	if r == nil || r.Group != request.Group || r.offline.Load() {
		return offer, false
	}
	state, log := r.CopyState(), r.Log()
	if log == nil || request.Since != 0 && (!state.Frozen || state.Since != request.Since) {
		return offer, false
	}
	view, last := log.View(), &request.Last
	offer = TruncationOffer{
		Partition: request.Partition, Replica: image.ReplicaID(r.ID), Leads: r.Leadership().Ready,
		LogEnd: view.End(),
		Differs: last.Next > 0 && last.Base >= view.Start() && last.Base < view.End() &&
			view.EpochAt(last.Base) != last.Epoch,
	}
	if !offer.Differs && (!r.IsDamaged() || request.End >= view.End()) {
		offer.End = log.TruncationPoint(logTruncation(request.End, request.Open))
	}
	return offer, true
}

func logTruncation(end protocol.Offset, open []image.OpenTransaction) partitionlog.Truncation {
	t := partitionlog.Truncation{End: end}
	for _, transaction := range open {
		t.Open = append(t.Open,
			partitionlog.AbortedTransaction{ProducerID: transaction.Producer, FirstOffset: transaction.First})
	}
	return t
}

// Hold keeps a replica able to go back to a cut of its source. Its log start does not follow the source's
// beyond Start, and compaction and eviction do not pass Stable.
type Hold struct{ Start, Stable protocol.Offset }

// SetHold replaces the hold of a replica, or with nil ends it.
func (r *Replica) SetHold(hold *Hold) { r.truncation.hold.Store(hold) }

// Hold returns what a replica has to keep for a cut, for the end of a drill, or for its truncation.
func (r *Replica) Hold() Hold {
	state, target := r.CopyState(), r.Config().Copy
	hold := *cmp.Or(r.truncation.hold.Load(), &Hold{math.MaxInt64, math.MaxInt64})
	switch {
	case state.Frozen || target.IsFrozen():
		hold.Stable = 0
	case target.Is(image.Drilling) && state.Fork != nil:
		hold.Stable = min(hold.Stable, state.Fork.Stable)
	}
	return hold
}

// truncationState is the part of a Replica that this file uses.
type truncationState struct {
	order *image.Truncation // the last one of the partition, or nil
	hold  atomic.Pointer[Hold]

	// The actor of a replica may be replaced while it hangs. busy keeps its successor from the same files.
	busy   atomic.Bool
	asked  atomic.Pointer[wal.State]
	result atomic.Pointer[wal.State]
}

// SetTruncation gives a new replica the last truncation of its partition.
func (r *Replica) SetTruncation(p image.Partition) { r.truncation.order = p.Truncation }

// truncate has the actor of a replica truncate the log that its group is about to adopt.
type truncate struct{}

// adoptable implements group.Config.Adoptable. The group must not wait for the disk, so it asks again.
func (r *Replica) adoptable(former wal.State) (_ *wal.State, ready bool) {
	t := &r.truncation
	if t.order == nil || former.Group > t.order.Group {
		return nil, true
	}
	result := t.result.Load()
	if result == nil {
		t.asked.Store(&former)
		r.Waiters.Tell(truncate{})
	}
	return result, result != nil
}

// maybeTruncate carries out what adoptable has asked for, unless that is done.
func (o *Options) maybeTruncate(r *Replica) error {
	t := &r.truncation
	if t.busy.Swap(true) {
		return nil // The group asks again.
	}
	defer t.busy.Store(false)
	former := t.asked.Swap(nil)
	if former == nil || t.result.Load() != nil {
		return nil
	}
	result, err := o.truncated(r, *former)
	if err != nil {
		return fmt.Errorf("truncate %s at offset %d: %w", r.Name(), t.order.End, err)
	}
	t.result.Store(&result)
	return nil
}

// truncated applies the entries that have changed the log of a former group, and replaces them by a truncated
// checkpoint. They are all committed, since they come before the entry that has frozen the partition.
func (o *Options) truncated(r *Replica, s wal.State) (_ wal.State, err error) {
	entries, _ := group.Proposals(s, math.MaxUint64)
	for len(entries) > 0 && isCopyState(entries[len(entries)-1].Data) {
		entries = entries[:len(entries)-1]
	}
	order := r.truncation.order
	former := NewReplica(r.Topic, r.TopicID, r.Partition, s.Group, r.Config())
	former.Dir, former.shard, former.Reopens, former.FirstTerm = r.Dir, r.shard, r.Reopens, order.Term
	m, err := OpenMachine(former, o, s.Checkpoint.Machine, false)
	if err != nil {
		return s, err
	}
	defer m.Close()
	if _, err := m.Apply(entries); err != nil {
		return s, err
	}
	truncation := logTruncation(order.End, order.Open)
	if planted.TruncateWithoutOpen {
		truncation.Open = nil
	}
	if s.Group < order.Group && order.Count > 1 { // An unclean recovery has taken a log from before two of them.
		truncation = partitionlog.Truncation{}
	}
	state, err := m.log.Truncated(truncation)
	m.shares.Truncate(partitionlog.DescribeState(state).End)
	if s.Checkpoint.Machine = encodeState(state, &m.tables); len(entries) > 0 {
		last := entries[len(entries)-1]
		s.Checkpoint.Index, s.Checkpoint.Term = last.Index, last.Term
		s.Entries = slices.DeleteFunc(slices.Clone(s.Entries),
			func(e wal.Entry) bool { return e.Index <= last.Index })
	}
	return s, err
}

var errFrozen = protocol.Errorf(protocol.NotLeaderOrFollower, "the partition is being truncated")

// guardFrozen is guard for a frozen partition. Producers and coordinators are told what a sealed one tells
// them.
func (p *Preparer) guardFrozen(request any) (answer applier.Prepared, closed bool) {
	switch r := request.(type) {
	case ReadShares:
		return p.readFrozenShares(r), true
	case ChangeRemote:
		return applier.Prepared{Err: ErrOvertaken}, true
	case Follow, NoteSource, AppendCopied:
		return applier.Prepared{Err: ErrSessionEnded}, true
	case DeleteRecords, ExpireProducers, InitShares, WriteShares, DeleteShares:
		return applier.Prepared{Err: errFrozen}, true
	}
	return answer, false
}

// readFrozenShares answers with the start offset of a share group, which is final once the freeze is applied.
// An ordinary read would be an entry after the freeze, which only some seeds might have.
func (p *Preparer) readFrozenShares(r ReadShares) applier.Prepared {
	if !r.Summary || p.replica.CopyState().Number != p.copy.Number {
		return applier.Prepared{Err: errFrozen}
	}
	read := SharesRead{Epoch: p.epoch}
	if p.shares.Knows(r.Group) {
		read.State = &shares.State{Epoch: p.shares.Epoch(r.Group), Start: p.replica.ShareProgress(r.Group).Start}
	}
	return applier.Prepared{Answer: read, Confirm: true}
}
