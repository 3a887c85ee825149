package salvage

import (
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// metadataName is the name of the Raft group of the metadata, also in Options.GiveUp.
const metadataName = "meta"

// giveUpEntries allows a replicated Raft log to continue with fillers in its holes, or, if the content of a
// hole is not known, without everything from the first hole on.
func (p *plan) giveUpEntries(r *replica) {
	var findings []Finding
	lost := Finding{Effect: Lost, Topic: r.Topic, Partition: r.Partition, File: p.damagedWAL()}
	state, whole, lacks := group.GivenUp(r.found, func(before wal.State, term uint64, remains []byte) []byte {
		base := endAt(before, r.found.Last)
		last, known := lastOffsetOf(remains, base)
		if !known || r.follows { // A mirror fetches the rest from its source again.
			return nil
		}
		lost.FirstOffset, lost.LastOffset, lost.Reason = base, last, "a recent batch is damaged"
		findings = append(findings, lost)
		return batch.Filler(base, last, protocol.LeaderEpoch(term))
	})
	if !lacks {
		return
	}
	if !whole {
		lost.FirstOffset, lost.Estimated = endAt(state, r.found.Last), true
		lost.LastOffset = lost.FirstOffset + partition.SkippedOffsets - 1
		lost.Reason = "the content of a lost entry is not known, so the records after it are given up too"
		findings = []Finding{lost}
	}
	p.noteLoss(r, !whole)
	p.note("recent entries are given up only if the running cluster finds them on no other replica")
	p.report.Findings, p.report.NeedsSalvage = append(p.report.Findings, findings...), true
	p.states[state.Group], r.found.Holes = state, nil
}

// giveUpMetadata allows the replica of the metadata log to skip everything from its first hole on.
func (p *plan) giveUpMetadata(found wal.InspectedGroup) {
	if state, _, lacks := group.GivenUp(found, func(wal.State, uint64, []byte) []byte { return nil }); lacks {
		p.states[state.Group] = state
		p.add(Lost, p.damagedWAL(), "recent changes of topics, settings, users and ACLs are given up")
	}
}

// endAt returns the end offset of a partition after the entry with an index.
func endAt(state wal.State, index uint64) protocol.Offset {
	entries, _ := group.Proposals(state, index)
	return partition.EndAfter(state.Checkpoint.Machine, entries)
}

// lastOffsetOf returns where a damaged entry ends, if the fields of its header agree that it is a batch at
// base, and no transaction marker.
func lastOffsetOf(remains []byte, base protocol.Offset) (protocol.Offset, bool) {
	h, ok := batch.PeekHeader(remains)
	marker := h.IsControl() || h.IsTransactional() && h.BaseSequence == batch.NoSequence
	return h.LastOffset, ok && !marker && h.BaseOffset == base && h.NextOffset() == base+protocol.Offset(h.Count)
}
