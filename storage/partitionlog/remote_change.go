package partitionlog

import (
	"cmp"
	"errors"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// RemoteKind says what a RemoteChange does.
type RemoteKind byte

// The changes of what a log has in a bucket.
const (
	// RemoteAdd notes that the one segment of the change has been uploaded. It continues those before it.
	RemoteAdd RemoteKind = iota + 1
	// RemoteEvict lets the records below Offset, the end of a remote segment, leave the local disk. Each
	// replica deletes them once it has confirmed their segments (remote_evict.go).
	RemoteEvict
	// RemoteForget gives up all remote segments: the log starts at its EvictionOffset.
	RemoteForget
	// RemoteAdopt makes the segments of another cluster the beginning of the log, from Offset on. The log
	// has fillers up to their end by then, and no records.
	RemoteAdopt
)

// RemoteChange is a command that all replicas of a log apply. Except for evictions, which only move an offset
// up, changes are numbered: one that a snapshot transfer has brought already does nothing when it comes
// again.
type RemoteChange struct {
	Kind     RemoteKind
	Number   uint64
	Version  uint64 // of the cluster's metadata that the leader went by
	Offset   protocol.Offset
	Segments []RemoteSegment
}

// Encode appends the change: its kind as a byte, number, version and offset as varints, and the segments as
// a table has them.
func (c *RemoteChange) Encode(data []byte) []byte {
	data = format.AppendUvarints(append(data, byte(c.Kind)), c.Number, c.Version, uint64(c.Offset))
	return encodeSegments(data, c.Segments)
}

// DecodeRemoteChange reads what Encode writes.
func DecodeRemoteChange(data []byte) (*RemoteChange, error) {
	d := format.NewDecoder(data)
	kind := d.Uvarint()
	c := &RemoteChange{
		Kind: RemoteKind(kind), Number: d.Uvarint(), Version: d.Uvarint(), Offset: d.Offset(),
		Segments: decodeSegments(&d),
	}
	known := kind >= uint64(RemoteAdd) && kind <= uint64(RemoteAdopt)
	if !d.Done() || !known || c.Kind == RemoteAdd && len(c.Segments) != 1 {
		return nil, errors.New("unknown change of remote segments: written by a newer version?")
	}
	return c, nil
}

// ChangeRemote applies a committed change. After an error the log takes no more writes.
func (l *Log) ChangeRemote(c *RemoteChange) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.usable(); err != nil {
		return err
	}
	if c.Kind == RemoteEvict {
		return l.evict(c.Offset)
	}
	if c.Number <= l.remote.count() {
		return nil
	}
	next := RemoteTable{Start: l.start, End: l.start}
	if l.remote != nil {
		next = *l.remote
	}
	switch c.Kind {
	case RemoteAdd:
		next.add(c.Segments[0], l.View())
	case RemoteForget:
		if err := l.advanceStart(l.eviction.allowed); err != nil {
			return err
		}
		l.eviction = eviction{}
		next.Start, next.End, next.segments, next.epochs = l.start, l.start, nil, nil
	case RemoteAdopt:
		next.adopt(c, l.end)
	}
	next.Number, next.version, next.bytes = c.Number, c.Version, bytesOf(next.segments)
	l.remote = &next
	if c.Kind == RemoteAdopt {
		if err := l.advanceStart(l.end); err != nil {
			return err
		}
	}
	l.publish()
	return nil
}

// add adds a segment of the log that v shows, if it continues the table. Every segment that the leader has
// proposed does, except after an unclean recovery, where the new Raft group applies entries that may never
// have been committed. v must be the current view, which a log publishes before it releases its lock.
func (t *RemoteTable) add(s RemoteSegment, v *View) {
	if t.End < v.start { // nothing can close that gap
		t.Start, t.End, t.segments = v.start, v.start, nil
	}
	if s.Base > t.End || s.End <= t.End || s.End > v.end {
		return
	}
	t.segments, t.End = append(slices.Clip(t.segments), s), s.End
	t.epochs, t.firstGroup = v.history(), cmp.Or(t.firstGroup, s.Group)
}

// adopt makes a table of the segments of another cluster, for a log that ends at end.
func (t *RemoteTable) adopt(c *RemoteChange, end protocol.Offset) {
	*t = RemoteTable{End: end, restored: true, adoptedEnd: end, segments: c.Segments}
	t.segments = t.segments[:t.reaching(end)]
	t.segments = t.segments[t.reaching(c.Offset):]
	if t.Start = end; len(t.segments) > 0 {
		t.Start = max(c.Offset, t.segments[0].Base)
		t.epochs = format.Epochs{{Epoch: 0, Start: t.Start}}
	}
}
