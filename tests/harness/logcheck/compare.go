package logcheck

import (
	"maps"
	"slices"
)

// Compare checks all the committed records that a replica or a reader has in a range. The entries are in the
// order of their offsets, and are promised afterwards.
func (c *Checker) Compare(partition, who string, offsets Range, entries []Entry) {
	p := c.lock(partition)
	defer c.mu.Unlock()
	found, duplicates := make(map[Record]bool, len(entries)), c.checkOrder(p, who, entries)
	for _, e := range entries {
		if p.replaces(e) {
			p.records[e.Offset], p.offsets[e.Record] = e.Record, e.Offset
		}
		if found[e.Record] = true; p.lost[e.Offset] && p.records[e.Offset] == e.Record {
			c.violate(Inconsistent, p, "%s has %v at offset %d, which a replica lacked", who, e.Record, e.Offset)
		} else if !duplicates[e.Record] {
			c.promise(p, who, e)
		}
	}
	c.checkSurvival(p, who, offsets, found)
	if len(entries) > 0 && len(duplicates) == 0 {
		p.addComplete(Range{offsets.First, entries[len(entries)-1].Offset})
	}
}

// replaces reports whether an entry is the one exception to rule 1: see Checker.Outdated.
func (p *partition) replaces(e Entry) bool {
	_, isPromised := p.offsets[e.Record]
	return p.outdated[e.Record] && !isPromised && !p.lost[e.Offset] &&
		slices.ContainsFunc(p.dangers, func(d danger) bool { return d.has(e.Offset) && d.isReported })
}

// checkOrder returns the records that are stored twice and must not be.
func (c *Checker) checkOrder(p *partition, who string, entries []Entry) (duplicates map[Record]bool) {
	next, first := map[string]int64{}, make(map[Record]int64, len(entries))
	duplicates = map[Record]bool{}
	for _, e := range entries {
		order, want := c.orderOf(e.Record), next[e.Record.Writer]
		if offset, isRepeated := first[e.Record]; isRepeated {
			if order != Repeating {
				duplicates[e.Record] = true
				c.violate(Duplicate, p, "%s has %v at the offsets %d and %d", who, e.Record, offset, e.Offset)
			}
			continue
		}
		if e.Record.Number < want || order == Consecutive && e.Record.Number > want {
			c.violate(Reordered, p, "%s has %v at offset %d, where number %d is due", who, e.Record, e.Offset, want)
		}
		first[e.Record], next[e.Record.Writer] = e.Offset, e.Record.Number+1
	}
	return duplicates
}

// checkSurvival looks at the promised records of a range that were not found.
func (c *Checker) checkSurvival(p *partition, who string, offsets Range, found map[Record]bool) {
	missing := map[int64]Record{}
	for offset, record := range p.records {
		if offsets.has(offset) && !found[record] && !p.lost[offset] {
			missing[offset] = record
		}
	}
	for _, offset := range slices.Sorted(maps.Keys(missing)) {
		isEndangered, isReported := false, false
		for _, d := range p.dangers {
			isEndangered, isReported = isEndangered || d.has(offset), isReported || d.has(offset) && d.isReported
		}
		switch {
		case isReported:
			p.lost[offset] = true
		case isEndangered:
			c.violate(Unreported, p, "%s lacks %v at offset %d", who, missing[offset], offset)
		default:
			c.violate(LostWrite, p, "%s lacks %v at offset %d", who, missing[offset], offset)
		}
	}
}

func (p *partition) addComplete(r Range) {
	if n := len(p.complete); n > 0 && p.complete[n-1].First <= r.First && r.First <= p.complete[n-1].End {
		p.complete[n-1].End = max(p.complete[n-1].End, r.End)
		return
	}
	p.complete = append(p.complete, r)
}
