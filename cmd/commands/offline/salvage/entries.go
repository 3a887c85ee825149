package salvage

import (
	"errors"
	"slices"

	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

var errUnknownEntries = errors.New("--give-up cannot replace the lost entries of this node, because their " +
	"content is not known; try another replica. If all replicas are salvaged without it, the partition ends " +
	"before the damage, and gives out the later offsets again")

// giveUpEntries puts fillers into the holes of a replicated Raft log. If all replicas ended their logs at the
// hole instead, the acknowledged entries after it would be lost too. Only a hole within the current term is
// filled, because no leader can have replaced the entries around it.
func (p *plan) giveUpEntries(r *replica) error {
	g := &r.found
	term := g.Checkpoint.Term
	if intact := g.Consistent - g.Checkpoint.Index; intact > 0 {
		term = g.Entries[intact-1].Term
	}
	if g.Uncertain || term != g.Hard.Term {
		return errUnknownEntries
	}
	g.Entries = slices.Clone(g.Entries)
	for _, hole := range g.Holes {
		for index := hole.First; index <= hole.Last; index++ {
			base := endAt(g.State, index-1)
			last, known := lastOffsetOf(hole, index, base)
			if !known {
				return errUnknownEntries
			}
			g.Entries = slices.Insert(g.Entries, int(index-g.Checkpoint.Index-1), wal.Entry{
				Term: term, Index: index, Data: batch.Filler(base, last, protocol.LeaderEpoch(term)),
			})
			p.report.Findings = append(p.report.Findings, Finding{
				Effect: Lost, Topic: r.Topic, Partition: r.Partition, FirstOffset: base, LastOffset: last,
				File: p.damagedWAL(), Reason: "a recent batch is damaged",
			})
		}
	}
	p.noteLoss(r, false)
	g.Consistent, p.report.NeedsSalvage = g.Last, true
	p.states[g.Group], _ = group.Salvaged(*g) // It abstains, so that an intact replica would lead.
	g.Holes = nil
	return nil
}

// endAt returns the end offset of a partition after the entry with an index.
func endAt(state wal.State, index uint64) protocol.Offset {
	end := partition.DescribeCheckpoint(state.Checkpoint.Machine).End
	entries, _ := group.Proposals(state, index)
	for _, b := range partition.Batches(entries) {
		end = max(end, b.NextOffset())
	}
	return end
}

// lastOffsetOf returns where a damaged entry ends, if the fields of its header agree that it is a batch at
// base, and no transaction marker.
func lastOffsetOf(hole wal.Hole, index uint64, base protocol.Offset) (protocol.Offset, bool) {
	for _, e := range hole.Remains {
		h, ok := batch.PeekHeader(e.Data)
		marker := h.IsControl() || h.IsTransactional() && h.BaseSequence == batch.NoSequence
		if ok && !marker && e.Index == index && h.BaseOffset == base &&
			h.NextOffset() == base+protocol.Offset(h.Count) {
			return h.LastOffset, true
		}
	}
	return 0, false
}
