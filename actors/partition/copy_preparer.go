package partition

import (
	"cmp"
	"fmt"
	"math"

	"github.com/chronik-go/chronik/actors/kit/planted"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// CopyAgain ends the failures of partitions that only a new copy can repair.
const CopyAgain = "delete the topic here, and the mirror copies it again; or keep it with mirror failover"

// salvagedFailure is stored as a CopyState.Failure and compared with it, so its text must not change.
const salvagedFailure = "a salvage has given up some of its records; " + CopyAgain

// prepareFollow begins a session. Its number contains the leader epoch, so no other leader accepts it.
func (p *Preparer) prepareFollow() applier.Prepared {
	if p.copy.Phase != image.Following {
		return applier.Prepared{Err: ErrSessionEnded}
	}
	p.sessions++
	p.session = uint64(p.epoch)<<32 | uint64(p.sessions)
	followed := Followed{Session: p.session, Start: p.start, End: p.next, State: p.copy}
	p.producers.EachTransaction(func(producer int64, first protocol.Offset) {
		followed.Open = append(followed.Open, OpenTransaction{Producer: producer, First: first})
	})
	return applier.Prepared{Answer: followed, Wait: true}
}

func (p *Preparer) checkSession(session uint64) error {
	if session == 0 || session != p.session {
		return ErrSessionEnded
	}
	return nil
}

func (p *Preparer) prepareNoteSource(r NoteSource) applier.Prepared {
	if err := p.checkSession(r.Session); err != nil {
		return applier.Prepared{Err: err}
	}
	state := p.copy
	state.CurrentAt, state.EmptyAt = max(state.CurrentAt, r.CurrentAt), max(state.EmptyAt, r.EmptyAt)
	if r.Epoch != nil {
		state.SourceEpoch = *r.Epoch
	}
	if r.Failure != "" {
		state.Phase, state.Failure = image.Failed, r.Failure
	}
	return p.proposeCopyState(state)
}

func (p *Preparer) proposeCopyState(state CopyState) applier.Prepared {
	if state.Number++; state.Phase != image.Following || state.Frozen {
		p.session = 0
	}
	p.copy, p.baseTerm = state, max(p.baseTerm, state.BaseTerm)
	return applier.Prepared{Data: append([]byte{commandMark, commandVersion, kindCopyState}, state.encode()...)}
}

// prepareApproach proposes the next entry on the way to a target. A promotion is several entries, which a
// new leader continues: the fork offset, a marker for each open transaction, the expiry of all producers,
// and the end of the phase.
func (p *Preparer) prepareApproach(r ApproachCopy) applier.Prepared {
	state := p.copy
	switch {
	case state.Reached(&r.Target):
		return applier.Prepared{Answer: CopyChanged{}, Wait: true}
	case state.Phase == image.Aborting:
		return p.prepareAbort(r.Now)
	case uint64(p.epoch) <= r.BaseTerm && r.BaseTerm > p.baseTerm:
		return applier.Prepared{Err: group.ErrNotLeader{}} // The caller has yet to raise the term.
	}
	state.Since, state.BaseTerm = r.Target.Since, max(state.BaseTerm, r.BaseTerm)
	if state.Failure == salvagedFailure { // The failure may end here, but the records stay lost.
		state.LostBelow = p.next
	}
	if state.Last.Next > p.next { // A truncation has removed that batch.
		state.Last = Fingerprint{}
	}
	if p.hasMissedFollowing(&r.Target) {
		p.becomeFollowing(&state, &r)
	}
	state.Frozen, state.Discards = r.Target.Frozen, r.Target.Frozen && r.Target.Discards
	switch {
	case state.Frozen && state.follows():
	case state.Frozen:
		state.Phase = image.Sealed
	case r.Target.Follows():
		p.becomeFollowing(&state, &r)
	case state.follows():
		state.Phase, state.Failure, state.Fork = image.Aborting, "", p.fork(r.SourceEnd)
		state.Fork.At, state.Fork.CurrentAt = r.Now, cmp.Or(r.Target.CutAt, max(state.CurrentAt, r.CurrentAt))
		if state.hasLost(&r.Target, r.Partition, p.start) {
			state.Fork.CurrentAt = 0
		}
		if r.Target.Is(image.Sealed) {
			state.Since-- // The partition is sealed once it is writable.
		}
	case r.Target.Is(image.Sealed):
		state.Phase, state.Attempt = image.Sealed, r.Target.Attempt
	default:
		state.Phase, state.Attempt = image.Writable, 0
	}
	return p.proposeCopyState(state)
}

// hasMissedFollowing reports whether the topic has followed a mirror and has stopped again, while the
// partition stayed sealed because it had no leader. The partition must fork all the same: a truncation may
// have taken it back behind its last fork, and into transactions that nobody else will end. A removed mirror
// or a new seal leaves no trace of that in the topic, so then only the truncation tells.
func (p *Preparer) hasMissedFollowing(target *image.Copy) bool {
	order := p.replica.truncation.order
	isTruncated := p.copy.Frozen && order != nil && order.Since == p.copy.Since
	return p.copy.Phase == image.Sealed && !target.Frozen && !target.Follows() &&
		(target.Is(image.Promoted) || isTruncated)
}

func (p *Preparer) becomeFollowing(state *CopyState, r *ApproachCopy) {
	switch {
	case p.copy.Discards: // It checks its source as after a pause.
		if state.Fork != nil {
			state.CurrentAt, state.Fork = state.Fork.CurrentAt, nil
		}
		state.Phase, state.Failure, state.Attempt, state.Began = image.Following, "", 0, p.next
	case state.follows():
	default:
		*state = CopyState{
			Number: state.Number, Since: state.Since, BaseTerm: state.BaseTerm, Phase: image.Following,
			Cluster: r.Target.Cluster, Source: r.Target.Source, Began: p.next, CurrentAt: r.Target.CurrentAt,
			SourceEpoch: protocol.NoLeaderEpoch,
		}
		if p.next == 0 { // An empty log misses nothing that the source has deleted.
			state.CurrentAt = 0
		}
	}
	if r.Target.Retry {
		state.Phase, state.Failure = image.Following, ""
	}
	if expected := r.Target.End(r.Partition); state.Began != 0 && state.Began != expected {
		state.Phase, state.Failure = image.Failed, fmt.Sprintf("somebody has written to it here, so that it "+
			"ended at offset %d and not at %d when the mirror adopted it; %s", state.Began, expected, CopyAgain)
	}
}

// fork describes the tail as the point at which the partition stops following.
func (p *Preparer) fork(sourceEnd protocol.Offset) *Fork {
	fork := &Fork{Offset: p.next, SourceEnd: sourceEnd, Stable: p.next}
	p.producers.EachTransaction(func(producer int64, first protocol.Offset) {
		fork.Stable = min(fork.Stable, first)
		if fork.AbortedCount++; fork.AbortedCount <= maxListedTransactions {
			fork.Aborted = append(fork.Aborted, OpenTransaction{Producer: producer, First: first})
		}
	})
	return fork
}

// prepareAbort ends one transaction of the source, whose coordinator cannot reach this cluster. After the
// last one it forgets the source's producers, whose next batches may or may not follow what was copied.
func (p *Preparer) prepareAbort(now int64) applier.Prepared {
	var open *partitionlog.TransactionMarker
	p.producers.EachOpen(func(id int64, epoch int16) {
		if open == nil {
			open = &partitionlog.TransactionMarker{ProducerID: id, ProducerEpoch: epoch, CoordinatorEpoch: -1}
		}
	})
	if open != nil && !planted.KeepSourceTransactions {
		return p.stampMarker(EndTransaction{TransactionMarker: *open, Time: now})
	}
	if p.producers.Expire(math.MaxInt64) > 0 {
		return applier.Prepared{Data: encodeExpireProducers(math.MaxInt64, p.next)}
	}
	state := p.copy
	state.Phase = image.Writable
	return p.proposeCopyState(state)
}
