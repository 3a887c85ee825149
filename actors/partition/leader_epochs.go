package partition

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// This file handles the leader epochs of a log that continues another one. actors/metadata/image/terms.go
// says how they are laid out.

// EpochEnd returns the largest epoch of the log that is not above the requested one, and where it ends
// (KIP-101, KIP-279). view must be the replica's view, and current is the epoch of the leader.
//
// The log knows the epochs in which something was written. A leader that has written nothing yet counts all
// the same, beginning at the end of the log, as in Kafka. Otherwise a consumer that got this epoch with the
// latest offset would learn that it is unknown, and take that for lost records. For the same
// reason, the epoch in which the leader writes includes the records that it has proposed; see LogEnd.
func (r *Replica) EpochEnd(view *partitionlog.View, asked, current protocol.LeaderEpoch,
) (protocol.LeaderEpoch, protocol.Offset) {
	epoch, end := r.appliedEpochEnd(view, asked, current)
	switch {
	case end != view.End():
	case asked == current:
		end = r.LogEnd(view)
	case uint64(asked) < r.baseTerm():
		end = max(end, protocol.Offset(r.proposed.copied.Load()))
	}
	return epoch, end
}

func (r *Replica) appliedEpochEnd(view *partitionlog.View, asked, current protocol.LeaderEpoch,
) (protocol.LeaderEpoch, protocol.Offset) {
	base, recorded := protocol.LeaderEpoch(r.baseTerm()), view.LatestEpoch()
	switch truncated := r.truncation.order; {
	case truncated.Removed(asked) && asked < base:
		return asked, min(max(truncated.End, view.Start()), view.End())
	case asked >= 0 && asked < base:
		// The consumer has read the original or the copied records. Both agree up to the fork offset.
		return asked, view.StartAbove(base)
	case asked > 0 && uint64(asked) < r.FirstTerm && view.StartAbove(asked) == view.Start():
		// The consumer has read a former group, of whose records an unclean recovery has left none.
		return asked, view.Start()
	case asked <= recorded || asked > current:
		return view.EpochEnd(asked)
	case asked == current || recorded == protocol.NoLeaderEpoch:
		return asked, view.End()
	}
	return recorded, view.End()
}

func (r *Replica) baseTerm() uint64 { return max(r.BaseTerm, r.CopyState().BaseTerm) }

// copyEpoch returns the epoch that the leader of a term gives to copied records, after a record with the
// epoch latest. It is the term itself if the topic is no copy, or if clients have written to the partition.
func copyEpoch(baseTerm uint64, term, latest protocol.LeaderEpoch) protocol.LeaderEpoch {
	if baseTerm == 0 || latest > protocol.LeaderEpoch(baseTerm) {
		return term
	}
	return max(term-image.CopyGap, latest) // A salvage may have lowered the term.
}

// WrittenIn reports whether the leader of a term may have given a batch this epoch.
func WrittenIn(epoch protocol.LeaderEpoch, term uint64) bool {
	return uint64(epoch) == term || term > image.MinBaseTerm && uint64(epoch) == term-image.CopyGap
}
