package report

import (
	"iter"
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// quorums yields the voters of all Raft groups, beginning with the metadata. stalled says that this node is,
// so that the ISRs which it knows may be outdated.
func (r *Reporter) quorums(i *image.Image, stalled bool) iter.Seq[*quorum] {
	view := r.Health.View()
	return func(yield func(*quorum) bool) {
		if !yield(r.metadataQuorum(i, view)) {
			return
		}
		for topic := range i.Topics() {
			for _, p := range topic.Partitions {
				emit := func(replicas []image.ReplicaID) bool {
					q := r.partitionQuorum(view, p, replicas, stalled)
					q.topic, q.partition = topic.Name, p.Index
					return yield(q)
				}
				if !emit(p.Original()) || p.Reassigning() && !emit(p.Target()) {
					return
				}
			}
		}
	}
}

func (r *Reporter) metadataQuorum(i *image.Image, view *health.View) *quorum {
	var voters []image.ReplicaID
	replicas, _ := placement.Voters(i, nil)
	for _, replica := range replicas {
		voters = append(voters, image.ReplicaID(replica))
	}
	return r.newQuorum(view, image.MetadataGroup, voters, func(replica image.ReplicaID, s rating) rating {
		if slices.Contains(r.Current.PendingVoters(), replica.Broker()) {
			return min(s, behind)
		}
		return s
	})
}

func (r *Reporter) partitionQuorum(
	view *health.View, p image.Partition, replicas []image.ReplicaID, stalled bool,
) *quorum {
	known, witnesses := r.Leaders.Of(p.Group), p.Witnesses()
	progress := func(replica image.ReplicaID, s rating) rating {
		inSync := stalled || known.HasInSync(replica.Broker()) || slices.Contains(witnesses, replica)
		switch {
		case inSync:
			return s
		case slices.Contains(p.Adding, replica): // It has no vote yet, and its move may take hours.
			return doubtful
		case !known.Ready:
			return min(s, doubtful)
		}
		return min(s, behind)
	}
	return r.newQuorum(view, p.Group, slices.Concat(replicas, witnesses), progress)
}

// newQuorum rates each voter by its health, and lets progress correct that by the state of its log.
func (r *Reporter) newQuorum(
	view *health.View, group wal.GroupID, voters []image.ReplicaID,
	progress func(image.ReplicaID, rating) rating,
) *quorum {
	isFull := func(cause health.Cause) bool { return cause.Kind == health.DiskFull }
	q := &quorum{size: len(voters)}
	for _, replica := range voters {
		id, s := replica.Broker(), working
		node, offline := view.Node(id), r.IsOffline(group, uint64(replica))
		switch full := slices.ContainsFunc(node.Causes, isFull); {
		case id == r.Node:
			q.votes, q.full = !offline, full
			continue
		case !r.Alive(id) || node.Reach == health.OneWay || node.Grade == health.Stalled:
			s = down
		case offline || full:
			s = impaired
		case node.Reach != health.Linked: // The view may be older than the link.
			s = doubtful
		}
		q.others = append(q.others, voter{id, progress(replica, s)})
	}
	return q
}
