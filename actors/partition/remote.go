package partition

import (
	"errors"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// ChangeRemote is the request of a group.Propose that changes the remote segments of the partition
// (KIP-405). The leader numbers the change. Epoch is the leader epoch in which the caller read the log; in
// any other epoch the request fails with group.ErrNotLeader. It fails with ErrOvertaken if it no longer
// applies to the log.
type ChangeRemote struct {
	Change partitionlog.RemoteChange
	Epoch  protocol.LeaderEpoch
}

// SkipTo is the request of a group.Propose that moves the end of a partition which is Adopting towards an
// offset, by a batch without records. One such batch has fewer than 1<<31 offsets, so it may take several.
type SkipTo struct {
	Offset protocol.Offset
}

// ChangedRemote is the result of ChangeRemote, and of a SkipTo that had nothing to do.
type ChangedRemote struct{}

// ErrOvertaken is returned for a ChangeRemote that conflicts with another change or a new log start offset.
// The caller should read the state of the log again.
var ErrOvertaken = errors.New("the log has changed meanwhile")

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

// Origin returns how the partition is named in a bucket.
func (r *Replica) Origin() partitionlog.Origin {
	return partitionlog.Origin{Topic: r.Topic, TopicID: r.TopicID, Partition: r.Partition}
}

// remoteTail is what a leader knows of the remote segments after everything that it has proposed.
type remoteTail struct {
	number  uint64
	version uint64
	end     protocol.Offset // end offset of the uploaded records
	local   protocol.Offset // below which replicas may delete their local records
}

func remoteTailOf(view *partitionlog.View) remoteTail {
	remote := view.Remote()
	return remoteTail{
		number: remote.Number, version: remote.Version, end: remote.End, local: view.EvictionOffset(),
	}
}

// adopting is Replica.Adopting at the tail.
func (p *Preparer) adopting() bool {
	return p.remote.number == 0 && p.config != nil && p.config().Restored != ""
}

// errRestoring is a retriable error for clients.
var errRestoring = protocol.Errorf(protocol.NotLeaderOrFollower, "the partition is being restored")

// errNotRestoring refuses the records of a backup once clients may use the partition.
var errNotRestoring = errors.New("the partition is not being restored")

// checkRestore keeps clients out of a partition during its restore, and the restore out afterwards.
func (p *Preparer) checkRestore(request any) error {
	pending := p.config != nil && p.config().RestorePending
	switch request.(type) {
	case Append, EndTransaction:
		if pending || p.adopting() {
			return errRestoring
		}
	case DeleteRecords:
		if p.adopting() {
			return errRestoring
		}
	case AppendRestored:
		if p.adopting() {
			return errRestoring
		}
		if !pending {
			return errNotRestoring
		}
	}
	return nil
}

// prepareChangeRemote checks a change against the tail.
func (p *Preparer) prepareChangeRemote(r ChangeRemote) applier.Prepared {
	if r.Epoch != p.epoch {
		return applier.Prepared{Err: group.ErrNotLeader{}}
	}
	change, tail := r.Change, p.remote
	tail.end, tail.local = max(tail.end, p.start), max(tail.local, p.start)
	start, fits := p.start, false
	switch change.Kind {
	case partitionlog.RemoteAdd:
		s := change.Segments[0]
		fits = !p.adopting() && s.Base <= tail.end && tail.end < s.End && s.End <= p.next
		tail.end = s.End
	case partitionlog.RemoteEvict:
		fits = tail.local < change.Offset && change.Offset <= tail.end
		tail.local = change.Offset
	case partitionlog.RemoteForget:
		// A node whose metadata is behind may not know yet that the topic has remote segments again.
		fits = tail.number > 0 && change.Version >= tail.version
		start, tail.end = tail.local, tail.local
	case partitionlog.RemoteAdopt:
		fits = p.adopting()
		start, tail.end, tail.local = adoptedStart(&change, p.next), p.next, p.next
	}
	if !fits {
		return applier.Prepared{Err: ErrOvertaken}
	}
	if change.Kind != partitionlog.RemoteEvict {
		tail.number, tail.version = tail.number+1, max(tail.version, change.Version)
		change.Number, change.Version = tail.number, tail.version
	}
	p.start, p.remote = start, tail
	return applier.Prepared{Data: encodeRemote(&change)}
}

// adoptedStart returns the log start after an adoption by a log that ends at an offset.
func adoptedStart(change *partitionlog.RemoteChange, end protocol.Offset) protocol.Offset {
	for _, s := range change.Segments {
		if s.End > change.Offset && s.End <= end {
			return max(s.Base, change.Offset)
		}
	}
	return end
}

// prepareSkipTo proposes the next filler.
func (p *Preparer) prepareSkipTo(r SkipTo) applier.Prepared {
	switch {
	case !p.adopting():
		return applier.Prepared{Err: ErrOvertaken}
	case r.Offset <= p.next:
		return applier.Prepared{Answer: ChangedRemote{}, Wait: true}
	}
	filler := batch.Filler(p.next, min(r.Offset, p.next+math.MaxInt32)-1, p.epoch)
	filler.SetPlace(p.next)
	return p.stamp(filler)
}

// applyRemote applies a command about remote segments.
func (m *Machine) applyRemote(data []byte) (any, error) {
	change, err := partitionlog.DecodeRemoteChange(data[commandHead:])
	if err != nil {
		return nil, err
	}
	return ChangedRemote{}, m.log.ChangeRemote(change)
}
