package image

import (
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/wal"
)

// Truncation says that a Raft group of a partition has begun without the end of the log of its predecessor.
// The seeds of the group truncate that log when they adopt it: see actors/partition/truncation.go.
type Truncation struct {
	Group wal.GroupID // the predecessor
	Term  uint64      // its FirstTerm
	Since uint64      // that of the frozen Copy under which it was asked for
	Count int         // how many of Partition.Former have ended so

	End  protocol.Offset
	Open []OpenTransaction // at End, the oldest first
}

// OpenTransaction is a transaction that has records in a partition, and no marker.
type OpenTransaction struct {
	Producer int64           `json:"producer_id"`
	First    protocol.Offset `json:"first_offset"`
}

// Removed reports whether the records that a leader epoch has from End on are gone. t may be nil.
func (t *Truncation) Removed(epoch protocol.LeaderEpoch) bool {
	return t != nil && epoch >= 0 && t.Term <= uint64(epoch) && uint64(epoch) < t.Term+termsPerGroup
}

// IsTruncated reports whether a partition of a frozen topic has had its truncation.
func IsTruncated(topic *Topic, p Partition) bool {
	return topic.Copy.IsFrozen() && p.Truncation != nil && p.Truncation.Since == topic.Copy.Since
}

// CanTruncate reports whether a partition has leader epochs left for a truncation.
func CanTruncate(p Partition) bool { return p.BaseTerm+termsPerGroup <= maxBaseTerm }

// truncations returns Truncation.Count, which FirstTerm leaves out: each truncation has raised BaseTerm
// instead. Otherwise the epochs of copied records would pass BaseTerm after two of them.
func (p Partition) truncations() int {
	if p.Truncation == nil {
		return 0
	}
	return min(p.Truncation.Count, len(p.Former))
}

// noteTruncation completes a partition whose group has replaced that of before.
func (p *Partition) noteTruncation(before Partition, stored *metadatapb.Truncation) {
	t := TruncationFrom(stored)
	t.Group, t.Term, t.Count = before.Group, before.FirstTerm(), before.truncations()+1
	p.Truncation, p.BaseTerm = t, before.BaseTerm+termsPerGroup
}

// TruncationTo returns the stored form of a truncation, or nil for nil.
func TruncationTo(t *Truncation) *metadatapb.Truncation {
	if t == nil {
		return nil
	}
	stored := &metadatapb.Truncation{
		Group: uint64(t.Group), Term: t.Term, Since: t.Since, Count: uint32(t.Count), End: int64(t.End),
	}
	for _, open := range t.Open {
		stored.Open = append(stored.Open,
			&metadatapb.OpenTransaction{Producer: open.Producer, First: int64(open.First)})
	}
	return stored
}

// TruncationFrom reads what TruncationTo returns.
func TruncationFrom(stored *metadatapb.Truncation) *Truncation {
	if stored == nil {
		return nil
	}
	t := &Truncation{
		Group: wal.GroupID(stored.GetGroup()), Term: stored.GetTerm(), Since: stored.GetSince(),
		Count: int(stored.GetCount()), End: protocol.Offset(stored.GetEnd()),
	}
	for _, open := range stored.GetOpen() {
		t.Open = append(t.Open, OpenTransaction{open.GetProducer(), protocol.Offset(open.GetFirst())})
	}
	return t
}
