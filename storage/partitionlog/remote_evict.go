package partitionlog

import (
	"maps"

	"github.com/chronik-go/chronik/protocol"
)

// eviction is a replica's state for deleting local records that are in the bucket. Two conditions must hold:
// the partition has committed a RemoteEvict, and this replica has seen the objects itself. The leader's check
// is not enough, since its bucket may be a folder on its own disk.
//
// Replicas do not simply follow local retention each by itself, because RemoteForget has to give all of them
// the same log start. Views share the map and the slice, so these are replaced and never changed.
type eviction struct {
	// allowed is the offset of the last RemoteEvict. States and snapshot headers have it while it is above
	// the local start.
	allowed protocol.Offset
	// confirmed are the remote segments that this process has seen in the bucket.
	confirmed map[RemoteID]bool
	// offered are the remote segments by which a rejected snapshot transfer would replace this log's local
	// records.
	offered []RemoteSegment
}

// EvictionOffset returns the offset below which replicas may delete their local records. It is the same at
// all replicas, and LocalStart reaches it once this one has confirmed the segments.
func (v *View) EvictionOffset() protocol.Offset { return max(v.start, v.eviction.allowed) }

// Unconfirmed returns up to limit remote segments, oldest first, that this replica has to see in the bucket
// before its local records below an offset can go, or before it accepts a snapshot transfer that it has
// refused.
func (v *View) Unconfirmed(below protocol.Offset, limit int) (segments []RemoteSegment) {
	candidates := v.eviction.offered
	if n := len(candidates); n == 0 || candidates[n-1].End <= v.start {
		candidates = v.remote.Between(v.start, below)
	}
	for _, s := range candidates {
		if len(segments) == limit {
			break
		}
		if s.End > v.start && !v.eviction.confirmed[s.RemoteID] {
			segments = append(segments, s)
		}
	}
	return segments
}

// ConfirmedEnd returns the offset up to which this replica has seen all its local records in the bucket.
func (v *View) ConfirmedEnd() protocol.Offset {
	return v.eviction.confirmedEnd(v.remote, v.start, v.end)
}

func (e *eviction) confirmedEnd(t *RemoteTable, from, to protocol.Offset) protocol.Offset {
	for _, s := range t.Between(from, to) {
		if !e.confirmed[s.RemoteID] {
			break
		}
		from = min(s.End, to)
	}
	return from
}

// ConfirmRemote notes that this node has seen remote segments in the bucket, and evicts the records that have
// waited for that. Any goroutine may call it. After an error the log takes no more writes.
func (l *Log) ConfirmRemote(segments []RemoteSegment) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	confirmed := map[RemoteID]bool{}
	maps.Copy(confirmed, l.eviction.confirmed)
	for _, s := range segments {
		confirmed[s.RemoteID] = true
	}
	maps.DeleteFunc(confirmed, func(id RemoteID, _ bool) bool { return id.End <= l.start })
	l.eviction.confirmed = confirmed
	return l.evict(l.eviction.allowed)
}

// evict allows the deletion of the local records below an offset, never beyond what is uploaded, and raises
// the local start as far as their segments are confirmed.
func (l *Log) evict(to protocol.Offset) error {
	e := &l.eviction
	if l.remote != nil {
		e.allowed = max(e.allowed, min(to, l.remote.End, l.end))
	}
	if err := l.advanceStart(e.confirmedEnd(l.remote, l.start, e.allowed)); err != nil {
		return err
	}
	l.publish()
	return nil
}

// checkReplaceable rejects a snapshot transfer that would replace local records by remote segments which this
// replica has not confirmed. The transfer is retried, and Unconfirmed returns the segments meanwhile.
func (l *Log) checkReplaceable(h *header) error {
	needed := h.remote.Between(max(l.start, h.deletedBelow()), min(l.end, h.start))
	for _, s := range needed {
		if !l.eviction.confirmed[s.RemoteID] {
			l.eviction.offered = needed
			l.publish()
			return snapshotError("it would replace the local records from offset %d on, which this node has not "+
				"seen in the bucket yet", max(s.Base, l.start))
		}
	}
	return nil
}

// deletedBelow returns the offset below which a replica has no local records worth keeping: they are deleted,
// or are the fillers of an adoption.
func (h *header) deletedBelow() protocol.Offset {
	if h.remote == nil || h.remote.End < h.start {
		return h.start
	}
	return min(h.start, max(h.remote.Start, h.remote.adoptedEnd))
}
