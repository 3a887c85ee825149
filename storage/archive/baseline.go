package archive

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Baseline is what the backup of a restore says about a partition. The zero value stands for no backup.
type Baseline struct {
	Start  protocol.Offset // the log start offset
	Writer uint32          // the owner that wrote the backup; it is 0 unless that owner describes the partition

	// Owner and Group wrote the records that the backup itself has, from offset Saved up to SavedEnd. Owner is
	// 0 if the backup does not cover the partition.
	Owner, Group    uint32
	Saved, SavedEnd protocol.Offset
	// Last is the newest segment that the partition had, if the backup covers it and names that segment.
	Last partitionlog.RemoteID

	// If Limited is set, the partition adopts no segment that ends after Limit. Inspect still finds those.
	Limited bool
	Limit   protocol.Offset
}

// Adopted returns those of the inspected segments that a restored partition takes over where they are.
//
// Records can only be appended after the adopted segments. So these end before a gap that the backup's own
// records fill, which is left when records are deleted after the backup and before their upload.
func (b Baseline) Adopted(inspected []partitionlog.RemoteSegment) (adopted []partitionlog.RemoteSegment) {
	next := b.Start
	for _, s := range inspected {
		if b.Limited && s.End > b.Limit || max(next, b.Saved) < min(s.Base, b.SavedEnd) {
			break
		}
		if s.End > b.Start {
			adopted, next = append(adopted, s), s.End
		}
	}
	return adopted
}

// compareWriter is positive if a segment has a later writer than the backup's records, and negative if an
// earlier one.
func (b Baseline) compareWriter(id partitionlog.RemoteID) int {
	return cmp.Or(cmp.Compare(id.Owner, b.Owner), cmp.Compare(id.Group, b.Group))
}

// reinstate undoes the abandonment of the segments that the backup continues, and leaves out those that have
// replaced them. That is so if it was made before its cluster went back to an older copy, or by a cluster
// that was restored from such a backup.
func (b Baseline) reinstate(ids []partitionlog.RemoteID, lists []SegmentList,
) ([]partitionlog.RemoteID, []SegmentList) {
	adoption := b.lastAdoption(ids, lists)
	isAdopted := adoption.members()
	ids = slices.DeleteFunc(ids, adoption.passesOver())
	var kept []SegmentList
	for _, list := range lists {
		isContinued := func(id partitionlog.RemoteID) bool {
			return id == b.Last || isAdopted(id) && adoption.Owner > list.Owner
		}
		if list.Kind == Abandoned && slices.ContainsFunc(list.Segments, isContinued) {
			ids = slices.DeleteFunc(ids, list.replacements())
		} else {
			kept = append(kept, list)
		}
	}
	return ids, kept
}

// lastAdoption returns the newest adoption up to the backup. Without a backup, that of an owner which has
// uploaded nothing does not count.
func (b Baseline) lastAdoption(ids []partitionlog.RemoteID, lists []SegmentList) (last SegmentList) {
	owner := b.Owner
	for _, id := range ids {
		if b.Owner == 0 {
			owner = max(owner, id.Owner)
		}
	}
	for _, list := range lists {
		isNewer := cmp.Or(cmp.Compare(list.Owner, last.Owner), cmp.Compare(list.Group, last.Group)) > 0
		if list.Kind == Adopted && list.Owner <= owner && isNewer {
			last = list
		}
	}
	return last
}

// continued leaves out the segments of earlier owners that the writer of the backup has not adopted. Its
// partition never had their records, although the backup spans their offsets, which the restore has skipped.
func (b Baseline) continued(ids []partitionlog.RemoteID, lists []SegmentList) []partitionlog.RemoteID {
	var adoptions SegmentList
	for _, list := range lists {
		if list.Kind == Adopted && list.Owner == b.Writer {
			adoptions.Owner, adoptions.Segments = b.Writer, append(adoptions.Segments, list.Segments...)
		}
	}
	isAdopted := adoptions.members()
	return slices.DeleteFunc(ids, func(id partitionlog.RemoteID) bool {
		return id.Owner < adoptions.Owner && !isAdopted(id)
	})
}

// compatible leaves out the segments that may have other records at the offsets of the backup's own: those of
// later writers, and those of earlier or abandoned histories that reach beyond Saved.
func (b Baseline) compatible(ids []partitionlog.RemoteID, lists []SegmentList) []partitionlog.RemoteID {
	if b.Owner == 0 {
		return ids
	}
	abandoned := map[partitionlog.RemoteID]bool{}
	for _, list := range lists {
		for _, id := range list.Segments {
			abandoned[id] = abandoned[id] || list.Kind == Abandoned
		}
	}
	return slices.DeleteFunc(ids, func(id partitionlog.RemoteID) bool {
		order := b.compareWriter(id)
		return order > 0 || id.End > b.Saved && (order < 0 || abandoned[id])
	})
}
