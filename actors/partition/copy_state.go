package partition

import (
	"encoding/json"
	"fmt"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// CopyState is what the Raft log of a partition says about mirroring. It is the zero value for a partition
// that was never mirrored or sealed. Each command carries the whole state as JSON.
//
//	phase      event                            next
//	writable   the topic follows a mirror       following, or failed if somebody else has written
//	           the topic is sealed              sealed
//	following  NoteSource with a failure        failed
//	           the topic no longer follows      aborting
//	failed     mirror resume                    following
//	           the topic no longer follows      aborting
//	aborting   no transaction is open any more  writable, or sealed
//	sealed     the topic is not sealed anymore  writable, or following
//	           the topic has followed, and left  aborting
//
// A frozen partition keeps the phase following or failed, and is sealed otherwise.
type CopyState struct {
	Number uint64          `json:"number"` // of the commands so far, so that replaying one changes nothing
	Phase  image.CopyPhase `json:"phase"`
	Since  uint64          `json:"since"` // the image.Copy.Since that the partition has reached
	// BaseTerm replaces Replica.BaseTerm if it is higher, because the metadata of a node may lag.
	BaseTerm uint64 `json:"base_term,omitempty"`
	Attempt  uint64 `json:"attempt,omitempty"` // of the promotion that has sealed the partition
	Failure  string `json:"failure,omitempty"`
	Frozen   bool   `json:"frozen,omitempty"`   // see truncation.go
	Discards bool   `json:"discards,omitempty"` // It is frozen in order to discard a drill.

	// Cluster and Source are the ids of the cluster and the topic that the partition follows or has followed.
	Cluster string          `json:"cluster,omitempty"`
	Source  string          `json:"source,omitempty"`
	Began   protocol.Offset `json:"began,omitempty"` // the end of the log when it began to follow
	// SourceEpoch is the leader epoch that the source has given to the batches that follow this state.
	SourceEpoch protocol.LeaderEpoch `json:"source_epoch,omitempty"`
	Last        Fingerprint          `json:"last,omitzero"`
	// CurrentAt is a time, in Unix milliseconds, at which the source had nothing more. It is 0 if none is known.
	// It is renewed only now and then.
	CurrentAt int64 `json:"current_at,omitempty"`
	// EmptyAt is such a time at which the log was empty, so that no deletion at the source could be missed.
	EmptyAt int64 `json:"empty_at,omitempty"`
	// LostBelow is like that of image.Copy, for a partition that was resumed after Remnant.NoteLoss.
	LostBelow protocol.Offset `json:"lost_below,omitempty"`
	// Transactional says that it has copied a batch of a transaction. Its producers do not show that after a
	// truncation, or once they have expired.
	Transactional bool `json:"transactional,omitempty"`

	Fork *Fork `json:"fork,omitempty"` // nil until the partition has stopped following
}

// Fingerprint identifies the last batch that a partition has copied from its source. Next is 0 if there is
// none.
type Fingerprint struct {
	Base  protocol.Offset      `json:"base"`
	Next  protocol.Offset      `json:"next"`
	Epoch protocol.LeaderEpoch `json:"epoch"` // at the source
	CRC   uint32               `json:"crc"`
	Count int32                `json:"count"`
}

// Fork says where a partition has stopped following its source.
type Fork struct {
	Offset    protocol.Offset `json:"offset"`
	At        int64           `json:"at,omitempty"`         // the time, in Unix milliseconds
	SourceEnd protocol.Offset `json:"source_end"`           // the last known one, or -1
	CurrentAt int64           `json:"current_at,omitempty"` // the last known one; see CopyState
	// Stable is the first offset of the oldest transaction that was aborted, or Offset if none was.
	Stable       protocol.Offset   `json:"stable"`
	Aborted      []OpenTransaction `json:"aborted,omitempty"` // the oldest maxListedTransactions
	AbortedCount int               `json:"aborted_count,omitempty"`
}

// OpenTransaction is a transaction that has records in a partition, and no marker.
type OpenTransaction = image.OpenTransaction

// maxListedTransactions bounds Fork.Aborted, which every later command repeats.
const maxListedTransactions = 100

// noCopyState is the state of an ordinary partition.
var noCopyState = new(CopyState)

// CopyState returns the applied state of a replica, which must not be changed. Its Last may be outdated.
func (r *Replica) CopyState() *CopyState {
	if state := r.copyState.Load(); state != nil {
		return state
	}
	return noCopyState
}

// CopyDescription is a CopyState with the log as it was then or later.
type CopyDescription struct {
	State  CopyState       `json:"state"`
	Stable protocol.Offset `json:"stable"`
	End    protocol.Offset `json:"end"`
	// Open says that a transaction is open. Stable does not show that if all of its records were deleted.
	Open    bool            `json:"open,omitempty"`
	Start   protocol.Offset `json:"start,omitempty"`
	Damaged bool            `json:"damaged,omitempty"` // see Replica.IsDamaged
	// AwaitsRepair says that other replicas may yet repair the damage.
	AwaitsRepair bool `json:"awaits_repair,omitempty"`
}

// DescribeCopy describes a replica whose log is open.
func (r *Replica) DescribeCopy() CopyDescription {
	state := r.CopyState() // It comes first: a batch may be applied between the two, and then a seal.
	view := r.View()
	description := CopyDescription{
		State: *state, Stable: view.LastStable(), End: view.End(), Start: view.Start(), Damaged: r.IsDamaged(),
	}
	description.AwaitsRepair = description.Damaged && r.hasPeers()
	view.EachOpen(func(int64, protocol.Offset) { description.Open = true })
	return description
}

// Hole says why a partition of the topic with the state target lacks records between its start and its end,
// or is empty. Such a copy may follow its source, but is not complete.
func (d *CopyDescription) Hole(target *image.Copy, partition int32) string {
	switch {
	case d.State.hasLost(target, partition, d.Start):
		return salvagedFailure
	case d.AwaitsRepair:
		return "some of its records are damaged on its leader, and wait for a repair; see cluster status"
	case d.Damaged:
		return "some of its records are damaged in this cluster, as cluster status shows; repair them, or " +
			CopyAgain
	}
	return ""
}

// HasLastingHole reports whether there is a Hole that no other replica can fill. Such a copy is not current.
func (d *CopyDescription) HasLastingHole(target *image.Copy, partition int32) bool {
	return d.State.hasLost(target, partition, d.Start) || d.Damaged && !d.AwaitsRepair
}

// hasLost reports whether records at or after start may have been given up.
func (s *CopyState) hasLost(target *image.Copy, partition int32, start protocol.Offset) bool {
	return max(s.LostBelow, target.LostBelow[partition]) > start
}

// IsCopying reports whether the replica's log or topic is read-only because of a mirror in either direction.
func (r *Replica) IsCopying() bool {
	target := r.Config().Copy
	return r.CopyState().Phase != image.Writable || target.Follows() || target.Is(image.Sealed)
}

// Restoring reports whether a restore from a backup has yet to bring back records of the partition. The
// partition serves no clients until then: consumers would skip those offsets, and producers would reuse
// them. view must be the replica's view.
func (r *Replica) Restoring(view *partitionlog.View) bool {
	return r.Config().RestorePending || r.Adopting(view)
}

// Adopting reports whether the partition waits for the segments that another cluster has left in the bucket.
func (r *Replica) Adopting(view *partitionlog.View) bool {
	return r.Config().Restored != "" && view.Remote().Number == 0
}

// follows reports whether the partition has a source and has not forked from it.
func (s *CopyState) follows() bool { return s.Phase == image.Following || s.Phase == image.Failed }

// Reached reports whether the partition is what a target asks for, or what a later one has asked for.
func (s *CopyState) Reached(target *image.Copy) bool {
	switch {
	case s.Phase == image.Aborting:
		return false
	case s.Since >= target.Since:
		return true
	}
	return s.Phase == image.Writable && !target.Follows() && !target.Is(image.Sealed) && !target.Frozen
}

// took notes a batch that has been appended or proposed.
func (s *CopyState) took(b batch.Batch) {
	s.Transactional = s.Transactional || s.Phase == image.Following && b.IsTransactional()
	if s.Phase == image.Following && b.Count() > 0 && b.BaseOffset() >= s.Last.Next {
		s.Last = Fingerprint{
			Base: b.BaseOffset(), Next: b.NextOffset(), Epoch: s.SourceEpoch, CRC: b.CRC(), Count: b.Count(),
		}
	}
}

// isAheadOf reports whether s comes later in the Raft log than other.
func (s *CopyState) isAheadOf(other *CopyState) bool {
	return s.Number > other.Number || s.Number == other.Number && s.Last.Next > other.Last.Next
}

func (s *CopyState) encode() []byte {
	data, _ := json.Marshal(s) // It has only plain values.
	return data
}

func decodeCopyState(data []byte) (state CopyState, err error) {
	if err := json.Unmarshal(data, &state); err != nil {
		return state, fmt.Errorf("copy state of a partition: %w", err)
	}
	return state, nil
}

// applyCopyState applies a command of kindCopyState. The result is CopyChanged.
func (m *Machine) applyCopyState(data []byte) (any, error) {
	state, err := decodeCopyState(data[commandHead:])
	if err == nil && state.Number > m.copy.Number {
		m.copy = state
		m.replica.publishCopyState(state)
	}
	return CopyChanged{}, err
}

func (r *Replica) publishCopyState(state CopyState) {
	if state.Number == 0 {
		r.copyState.Store(nil)
		return
	}
	r.copyState.Store(&state)
}
