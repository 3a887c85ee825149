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
		if list.Kind != Abandoned {
			continue
		}
		listed, base := map[partitionlog.RemoteID]bool{}, protocol.Offset(math.MaxInt64)
		for _, id := range list.Segments {
			listed[id], base = true, min(base, id.Base)
		}
		replaces := func(id partitionlog.RemoteID) bool {
			return id.Owner == list.Owner && id.End > base && !listed[id]
		}
		if slices.ContainsFunc(ids, replaces) {
			ids = slices.DeleteFunc(ids, func(id partitionlog.RemoteID) bool { return listed[id] })
		}
	}
	return ids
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
