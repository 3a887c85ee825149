package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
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
func (o *opening) resolveAll(ranges format.SharedRanges) (resolved format.SharedRanges, err error) {
	for len(ranges) > 0 {
		n := 1
		for n < len(ranges) && ranges[n].Group == ranges[0].Group && ranges[n].Base == ranges[n-1].Next {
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
func (o *opening) resolveIntact(ranges format.SharedRanges) format.SharedRanges {
	if slices.ContainsFunc(ranges[1:], func(r format.SharedRange) bool { return r.From > 0 }) {
		return nil // A border within a segment may be an estimate.
	}
	all := format.SharedRange{Group: ranges[0].Group, Base: ranges[0].Base, Next: ranges[len(ranges)-1].Next}
	parts, err := o.split(all)
	if err != nil || len(parts) != 1 || parts[0].Missing() {
		return nil
	}
	resolved, at := slices.Clone(ranges), parts[0].At
	for i := range resolved {
		resolved[i].At, at = at, at+resolved[i].To-resolved[i].From
	}
	if at != parts[0].At+parts[0].To {
		return nil
	}
	return resolved
}

// resolveOneByOne is resolveAll for ranges that lack batches.
func (o *opening) resolveOneByOne(ranges format.SharedRanges) (resolved format.SharedRanges, err error) {
	for len(ranges) > 0 {
		joined, n := ranges[0], 1
		for ; n < len(ranges) && ranges[n].Group == joined.Group && ranges[n].Base == joined.Next &&
			ranges[n].From == joined.To; n++ {
			joined.Next, joined.To = ranges[n].Next, ranges[n].To
		}
		parts, fits, err := o.resolveEach(ranges[:n])
		if err == nil && !fits { // A file was put back whose size an earlier Open had to estimate.
			var rejoined format.SharedRanges
			if rejoined, fits, err = o.resolveEach(format.SharedRanges{joined}); fits {
				parts, o.moved = rejoined, append(o.moved, joined.Base)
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
func (o *opening) resolveEach(
	ranges format.SharedRanges,
) (resolved format.SharedRanges, fits bool, err error) {
	fits = true
	for _, r := range ranges {
		parts, err := o.split(r)
		if err != nil {
			return nil, false, err
		}
		if !o.arrange(parts, r) {
			r.At = format.MissingAddress
			parts, fits = format.SharedRanges{r}, false
		}
		resolved = append(resolved, parts...)
	}
	return resolved, fits, nil
}

// split returns the parts of a range as if each began at position 0. Those of unknown size also end there.
func (o *opening) split(r format.SharedRange) (parts format.SharedRanges, err error) {
	next := r.Base
	skipTo := func(base protocol.Offset) {
		if base > next {
			missing := format.SharedRange{Group: r.Group, Base: next, Next: base, At: format.MissingAddress}
			parts = append(parts, missing)
		}
	}
	for _, s := range o.committedStretches(r) {
		first, err := o.log.files.store.Find(r.Group, s.Base)
		if err != nil {
			return nil, err
		}
		last, err := o.log.files.store.Find(r.Group, s.Next-1)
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
		part := format.SharedRange{Group: r.Group, Base: s.Base, Next: s.Next, To: to - from, At: from}
		if s.Lost {
			part.At = format.MissingAddress
		}
		parts, next = append(parts, part), s.Next
	}
	skipTo(r.Next)
	return parts, nil
}

// committedStretches returns what the shared log knows of a range, joined across leader epochs. A batch of
// the wrong epoch does not count: it was never committed, and its replacement is missing.
func (o *opening) committedStretches(r format.SharedRange) (found []sharedlog.Stretch) {
	for _, s := range o.log.files.store.Stretches(sharedlog.Claim{Group: r.Group, Base: r.Base, Next: r.Next}) {
		if s.Next > o.state.Start { // The history of deleted records is forgotten.
			first := max(s.Base, o.state.Start)
			if o.state.Epochs.At(first) != s.Epoch {
				continue
			}
			i := slices.IndexFunc(o.state.Epochs, func(e format.EpochStart) bool { return e.Start > first })
			if i >= 0 {
				s.Next = min(s.Next, o.state.Epochs[i].Start)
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
func (o *opening) arrange(parts format.SharedRanges, r format.SharedRange) bool {
	spare, gaps, offsets := r.To-r.From, int64(0), int64(0)
	for _, part := range parts {
		if spare -= part.To; part.To == 0 {
			gaps, offsets = gaps+1, offsets+int64(part.Next-part.Base)
		}
	}
	if spare < gaps*batch.HeaderSize || gaps == 0 && spare > 0 {
		return false
	}
	if gaps > 1 {
		o.moved = append(o.moved, r.Base)
	}
	at := r.From
	for i := range parts {
		part := &parts[i]
		size, count := part.To, int64(part.Next-part.Base)
		if size == 0 {
			gaps--
			size = min(max(spare*count/offsets, batch.HeaderSize), spare-gaps*batch.HeaderSize)
			spare, offsets = spare-size, offsets-count
		}
		part.From, part.To, at = at, at+size, at+size
	}
	return true
}
