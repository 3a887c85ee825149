package partition

import (
	"errors"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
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

// ChangedRemote is the result of ChangeRemote.
type ChangedRemote struct{}

// ErrOvertaken is returned for a ChangeRemote that conflicts with another change or a new log start offset.
// The caller should read the state of the log again.
var ErrOvertaken = errors.New("the log has changed meanwhile")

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
		fits = p.phase() != image.Adopting && s.Base <= tail.end && tail.end < s.End && s.End <= p.next
		tail.end = s.End
	case partitionlog.RemoteEvict:
		fits = tail.local < change.Offset && change.Offset <= tail.end
		tail.local = change.Offset
	case partitionlog.RemoteForget:
		// A node whose metadata is behind may not know yet that the topic has remote segments again.
		fits = tail.number > 0 && change.Version >= tail.version
		start, tail.end = tail.local, tail.local
	case partitionlog.RemoteAdopt:
		fits = p.phase() == image.Adopting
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

// applyRemote applies a command about remote segments.
func (m *Machine) applyRemote(data []byte) (any, error) {
	change, err := partitionlog.DecodeRemoteChange(data[commandHead:])
	if err != nil {
		return nil, err
	}
	return ChangedRemote{}, m.log.ChangeRemote(change)
}
