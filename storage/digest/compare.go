package digest

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// Difference is a range in which another replica differs from this one.
type Difference struct {
	Base, Next protocol.Offset
	// IsWrong says that this replica has to be copied again.
	IsWrong bool
}

// Compare returns the first difference between own and the digests of other replicas, or false. replicas
// counts all that have records, also those without a digest.
//
//	in some range                                   this replica is
//	another one has records where it has a filler   wrong, unless it has such records elsewhere
//	a majority agrees, and differs from it          the same
//	neither                                         kept, and the difference remains
//
// A majority of fillers does not outvote records, since a filler only says that records were lost.
// Nothing is compared before the start of any digest: that replica may have compacted there, and been copied.
func Compare(own Digest, others []Digest, replicas int) (first Difference, differs bool) {
	var isOutvoted, hasMore bool
	var start protocol.Offset
	for _, other := range others {
		if len(other) == 0 {
			return first, false
		}
		start = max(start, other[0].Base)
	}
	for _, other := range others {
		eachCommon(own, other, func(ours, theirs Range) {
			if ours.Base < start || ours.agrees(&theirs) {
				return
			}
			if !differs || ours.Base < first.Base {
				first, differs = Difference{Base: ours.Base, Next: ours.Next}, true
			}
			hasMore = hasMore || ours.Offsets > theirs.Offsets
			isOutvoted = isOutvoted || ours.Offsets < theirs.Offsets ||
				2*supporters(own, other, others, ours) > replicas
		})
	}
	first.IsWrong = isOutvoted && !hasMore
	return first, differs
}

// supporters counts the digests that have the records of other, and not those of own, around a range.
func supporters(own, other Digest, all []Digest, around Range) (count int) {
	for _, candidate := range all {
		base, next, found := enclose(around, own, other, candidate)
		if !found {
			continue
		}
		ours, theirs, its := own.sum(base, next), other.sum(base, next), candidate.sum(base, next)
		if !theirs.IsUnknown && theirs.agrees(&its) && !ours.agrees(&its) {
			count++
		}
	}
	return count
}

// agrees is false only if the two are known to differ.
func (r *Range) agrees(other *Range) bool {
	return r.IsUnknown || other.IsUnknown || r.Offsets == other.Offsets && r.Shape == other.Shape &&
		(r.LacksContent || other.LacksContent || r.Content == other.Content)
}

// eachCommon calls fn with the sums between each two neighbouring boundaries that both digests have.
func eachCommon(own, other Digest, fn func(ours, theirs Range)) {
	common := commonBoundaries(own, other)
	for i := 1; i < len(common); i++ {
		fn(own.sum(common[i-1], common[i]), other.sum(common[i-1], common[i]))
	}
}

// enclose returns the nearest boundaries around a range that all digests have.
func enclose(r Range, first Digest, rest ...Digest) (base, next protocol.Offset, found bool) {
	common := commonBoundaries(first, rest...)
	after, _ := slices.BinarySearch(common, r.Base+1)
	end, _ := slices.BinarySearch(common, r.Next)
	if after == 0 || end == len(common) {
		return 0, 0, false
	}
	return common[after-1], common[end], true
}

func commonBoundaries(first Digest, rest ...Digest) []protocol.Offset {
	common := first.boundaries()
	for _, other := range rest {
		has := other.boundaries()
		common = slices.DeleteFunc(common, func(at protocol.Offset) bool { return !slices.Contains(has, at) })
	}
	return common
}

func (d Digest) boundaries() (all []protocol.Offset) {
	for i, r := range d {
		if i == 0 {
			all = append(all, r.Base)
		}
		all = append(all, r.Next)
	}
	return all
}

// sum adds the ranges between two boundaries.
func (d Digest) sum(base, next protocol.Offset) Range {
	total := Range{Base: base}
	for i := range d {
		if base <= d[i].Base && d[i].Next <= next {
			total.extend(&d[i])
		}
	}
	return total
}
