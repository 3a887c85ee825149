package shares

import (
	"slices"
	"sort"

	"github.com/chronik-go/chronik/protocol"
)

// merged returns batches overwritten with changes, and coalesces neighbours that have the same state and
// delivery count. Both inputs are ascending without overlaps. The array of batches is reused. Only the
// range that changes covers is touched, since a share consumer changes a few offsets among thousands.
func merged(batches, changes []Batch) []Batch {
	if len(changes) == 0 {
		return batches
	}
	first, last := changes[0].First, changes[len(changes)-1].Last
	from := sort.Search(len(batches), func(i int) bool { return batches[i].Last >= first-1 })
	to := from + sort.Search(len(batches)-from, func(i int) bool { return batches[from+i].First > last+1 })
	var few [8]Batch
	return slices.Replace(batches, from, to, overlay(batches[from:to], changes, few[:0])...)
}

// overlay appends old, overwritten with changes, to out. It modifies old, which is about to be replaced.
func overlay(old, changes, out []Batch) []Batch {
	for _, b := range changes {
		for len(old) > 0 && old[0].First < b.First {
			before := old[0]
			if before.Last < b.First {
				old = old[1:]
			} else {
				before.Last, old[0].First = b.First-1, b.First
			}
			out = join(out, before)
		}
		for len(old) > 0 && old[0].Last <= b.Last {
			old = old[1:]
		}
		if len(old) > 0 && old[0].First <= b.Last {
			old[0].First = b.Last + 1
		}
		out = join(out, b)
	}
	for _, b := range old {
		out = join(out, b)
	}
	return out
}

// join appends a batch, or makes the last one longer.
func join(batches []Batch, b Batch) []Batch {
	if n := len(batches); n > 0 {
		last := &batches[n-1]
		if last.Last+1 == b.First && last.State == b.State && last.Deliveries == b.Deliveries {
			last.Last = b.Last
			return batches
		}
	}
	return append(batches, b)
}

// from drops the offsets below start from batches, in place.
func from(batches []Batch, start protocol.Offset) []Batch {
	n := 0
	for n < len(batches) && batches[n].Last < start {
		n++
	}
	if n > 0 {
		batches = slices.Delete(batches, 0, n)
	}
	if len(batches) > 0 && batches[0].First < start {
		batches[0].First = start
	}
	return batches
}

// validBatches reports whether batches are valid for a State with the given start offset.
func validBatches(batches []Batch, start protocol.Offset) bool {
	next := max(start, 0)
	for _, b := range batches {
		if b.First < next || b.Last < b.First || b.Deliveries < 0 {
			return false
		}
		if b.State != Available && !b.State.Final() || b.State > Archived {
			return false
		}
		next = b.Last + 1
	}
	return true
}
