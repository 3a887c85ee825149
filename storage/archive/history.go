package archive

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// newestHistory returns the segments whose offsets were not given to other records later, sorted by offset
// and the longest first.
//
// Segments of one Raft group have the same records where they overlap, since only committed records are
// uploaded. But a later owner, or a group created by an unclean recovery, has reused the offsets after the
// records that it found, so earlier segments at those offsets do not count. An owner that has uploaded
// nothing hides nothing: a restore that came too early can be repeated in a new cluster.
func newestHistory(ids []partitionlog.RemoteID, lists []SegmentList) []partitionlog.RemoteID {
	ids = withoutAbandoned(ids, lists)
	slices.SortFunc(ids, func(a, b partitionlog.RemoteID) int {
		return cmp.Or(cmp.Compare(b.Owner, a.Owner), cmp.Compare(b.Group, a.Group))
	})
	var valid []partitionlog.RemoteID
	limit, lowest := protocol.Offset(math.MaxInt64), protocol.Offset(math.MaxInt64)
	for i, id := range ids {
		if i > 0 && id.Owner != ids[i-1].Owner {
			lowest = min(lowest, adoptionEnd(lists, ids[i-1].Owner))
		}
		if i > 0 && (id.Owner != ids[i-1].Owner || id.Group != ids[i-1].Group) {
			limit = lowest
		}
		if lowest = min(lowest, id.Base); id.End <= limit {
			valid = append(valid, id)
		}
	}
	slices.SortFunc(valid, func(a, b partitionlog.RemoteID) int {
		return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(b.End, a.End), cmp.Compare(a.Unique, b.Unique))
	})
	return valid
}

// adoptionEnd returns the offset at which an owner's own records began, also after its first segments have
// expired. It is the largest offset if the owner has recorded no adoption.
func adoptionEnd(lists []SegmentList, owner uint32) protocol.Offset {
	end, group := protocol.Offset(math.MaxInt64), uint32(0)
	for _, list := range lists {
		if list.Kind == Adopted && list.Owner == owner && list.Group >= group {
			end, group = list.End, list.Group
		}
	}
	return end
}

// withoutAbandoned leaves out the segments of each list of abandoned ones, once their owner has uploaded
// others in their place. Until then they are the newest records that a restore can get.
func withoutAbandoned(ids []partitionlog.RemoteID, lists []SegmentList) []partitionlog.RemoteID {
	for _, list := range lists {
		if list.Kind == Abandoned && slices.ContainsFunc(ids, list.replacements()) {
			ids = slices.DeleteFunc(ids, list.members())
		}
	}
	return ids
}

// members returns a test for the segments of a list.
func (l SegmentList) members() func(partitionlog.RemoteID) bool {
	listed := make(map[partitionlog.RemoteID]bool, len(l.Segments))
	for _, id := range l.Segments {
		listed[id] = true
	}
	return func(id partitionlog.RemoteID) bool { return listed[id] }
}

// replacements returns a test for the segments that the owner of a list has uploaded in the place of the
// abandoned ones.
func (l SegmentList) replacements() func(partitionlog.RemoteID) bool {
	isListed, base := l.members(), protocol.Offset(math.MaxInt64)
	for _, id := range l.Segments {
		base = min(base, id.Base)
	}
	return func(id partitionlog.RemoteID) bool { return id.Owner == l.Owner && id.End > base && !isListed(id) }
}

// Covers reports whether segments with ascending ends have all offsets of another one.
func Covers(segments []partitionlog.RemoteSegment, id partitionlog.RemoteID) bool {
	next := id.Base
	i := sort.Search(len(segments), func(i int) bool { return segments[i].End > next })
	for ; i < len(segments) && segments[i].Base <= next && next < id.End; i++ {
		next = segments[i].End
	}
	return next >= id.End
}
