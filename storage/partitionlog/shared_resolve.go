package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/sharedlog"
)

// A State has the offsets and the total size of each shared range. If batches are missing, Open splits it:
//
//	| present | missing | present | missing | present |
//
// The size of a gap follows from the index of its file, or from the total if it is the only unknown one.
// Several unknown gaps share the remaining bytes in proportion to their offsets. The batches between them
// then move within the segment, whose offset index is built again, and copies may not fit into the gaps.

// resolveAll returns the ranges of the State with their addresses.
func (o *opening) resolveAll(ranges sharedRanges) (resolved sharedRanges, err error) {
	for len(ranges) > 0 {
		n := 1
		for n < len(ranges) && ranges[n].group == ranges[0].group && ranges[n].base == ranges[n-1].next {
			n++
		}
		parts := o.resolveIntact(ranges[:n])
		if parts == nil {
			if parts, err = o.resolveOneByOne(ranges[:n]); err != nil {
				return nil, err
			}
		}
		resolved, ranges = append(resolved, parts...), ranges[n:]
	}
	return resolved, nil
}

// resolveIntact resolves ranges with consecutive offsets by their first and their last batch, so that a start
// reads no index for each segment. It returns nil unless all their batches are present.
func (o *opening) resolveIntact(ranges sharedRanges) sharedRanges {
	if slices.ContainsFunc(ranges[1:], func(r sharedRange) bool { return r.from > 0 }) {
		return nil // A border within a segment may be an estimate.
	}
	all := sharedRange{group: ranges[0].group, base: ranges[0].base, next: ranges[len(ranges)-1].next}
	parts, err := o.split(all)
	if err != nil || len(parts) != 1 || parts[0].missing() {
		return nil
	}
	resolved, at := slices.Clone(ranges), parts[0].at
	for i := range resolved {
		resolved[i].at, at = at, at+resolved[i].to-resolved[i].from
	}
	if at != parts[0].at+parts[0].to {
		return nil
	}
	return resolved
}

// resolveOneByOne is resolveAll for ranges that lack batches.
func (o *opening) resolveOneByOne(ranges sharedRanges) (resolved sharedRanges, err error) {
	for len(ranges) > 0 {
		joined, n := ranges[0], 1
		for ; n < len(ranges) && ranges[n].group == joined.group && ranges[n].base == joined.next &&
			ranges[n].from == joined.to; n++ {
			joined.next, joined.to = ranges[n].next, ranges[n].to
		}
		parts, fits, err := o.resolveEach(ranges[:n])
		if err == nil && !fits { // A file was put back whose size an earlier Open had to estimate.
			var rejoined sharedRanges
			if rejoined, fits, err = o.resolveEach(sharedRanges{joined}); fits {
				parts, o.moved = rejoined, append(o.moved, joined.base)
			}
		}
		if err != nil {
			return nil, err
		}
		resolved, ranges = append(resolved, parts...), ranges[n:]
	}
	return resolved, nil
}

// resolveEach splits ranges into their parts. A range whose batches do not fit its size counts as missing.
func (o *opening) resolveEach(ranges sharedRanges) (resolved sharedRanges, fits bool, err error) {
	fits = true
	for _, r := range ranges {
		parts, err := o.split(r)
		if err != nil {
			return nil, false, err
		}
		if !o.arrange(parts, r) {
			r.at = missingAddress
			parts, fits = sharedRanges{r}, false
		}
		resolved = append(resolved, parts...)
	}
	return resolved, fits, nil
}

// split returns the parts of a range as if each began at position 0. Those of unknown size also end there.
func (o *opening) split(r sharedRange) (parts sharedRanges, err error) {
	next := r.base
	skipTo := func(base protocol.Offset) {
		if base > next {
			parts = append(parts, sharedRange{group: r.group, base: next, next: base, at: missingAddress})
		}
	}
	for _, s := range o.committedStretches(r) {
		first, err := o.log.files.store.Find(r.group, s.Base)
		if err != nil {
			return nil, err
		}
		last, err := o.log.files.store.Find(r.group, s.Next-1)
		if err != nil {
			return nil, err
		}
		from, to := first.At, last.At+int64(last.Size)
		if first.Base < s.Base || first.IsGap() {
			s.Base, from = first.Next, first.At+int64(first.Size)
		}
		if last.Next > s.Next || last.IsGap() {
			s.Next, to = last.Base, last.At
		}
		if s.Base >= s.Next {
			continue
		}
		skipTo(s.Base)
		part := sharedRange{group: r.group, base: s.Base, next: s.Next, to: to - from, at: from}
		if s.Lost {
			part.at = missingAddress
		}
		parts, next = append(parts, part), s.Next
	}
	skipTo(r.next)
	return parts, nil
}

// committedStretches returns what the shared log knows of a range, joined across leader epochs. A batch of
// the wrong epoch does not count: it was never committed, and its replacement is missing.
func (o *opening) committedStretches(r sharedRange) (found []sharedlog.Stretch) {
	for _, s := range o.log.files.store.Stretches(sharedlog.Claim{Group: r.group, Base: r.base, Next: r.next}) {
		if s.Next > o.state.start { // The history of deleted records is forgotten.
			first := max(s.Base, o.state.start)
			if o.state.epochs.at(first) != s.Epoch {
				continue
			}
			if i := slices.IndexFunc(o.state.epochs, func(e epochStart) bool { return e.Start > first }); i >= 0 {
				s.Next = min(s.Next, o.state.epochs[i].Start)
			}
		}
		if n := len(found) - 1; n >= 0 && found[n].Next == s.Base && found[n].Lost == s.Lost {
			found[n].Next = s.Next
		} else {
			found = append(found, s)
		}
	}
	return found
}

// arrange gives the result of split its positions, and reports whether it fills the range.
func (o *opening) arrange(parts sharedRanges, r sharedRange) bool {
	spare, gaps, offsets := r.to-r.from, int64(0), int64(0)
	for _, part := range parts {
		if spare -= part.to; part.to == 0 {
			gaps, offsets = gaps+1, offsets+int64(part.next-part.base)
		}
	}
	if spare < gaps*batch.HeaderSize || gaps == 0 && spare > 0 {
		return false
	}
	if gaps > 1 {
		o.moved = append(o.moved, r.base)
	}
	at := r.from
	for i := range parts {
		part := &parts[i]
		size, count := part.to, int64(part.next-part.base)
		if size == 0 {
			gaps--
			size = min(max(spare*count/offsets, batch.HeaderSize), spare-gaps*batch.HeaderSize)
			spare, offsets = spare-size, offsets-count
		}
		part.from, part.to, at = at, at+size, at+size
	}
	return true
}
