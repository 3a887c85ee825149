package jobs

import (
	"cmp"
	"slices"

	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
)

// Range is the half-open offset range [Start, End).
type Range = manifest.Range

// union returns the offsets of some ranges as ascending ranges that neither touch nor are empty.
func union(lists ...[]Range) (merged []Range) {
	all := slices.Concat(lists...)
	slices.SortFunc(all, func(a, b Range) int { return cmp.Compare(a.Start, b.Start) })
	for _, one := range all {
		switch last := len(merged) - 1; {
		case one.End <= one.Start:
		case last >= 0 && one.Start <= merged[last].End:
			merged[last].End = max(merged[last].End, one.End)
		default:
			merged = append(merged, one)
		}
	}
	return merged
}

// without returns the offsets of some ranges that others lack. Both lists ascend.
func without(all, removed []Range) []Range {
	left := []Range{}
	for _, one := range all {
		for _, gap := range removed {
			if end := min(gap.Start, one.End); end > one.Start {
				left = append(left, Range{Start: one.Start, End: end})
			}
			one.Start = max(one.Start, gap.End)
		}
		if one.Start < one.End {
			left = append(left, one)
		}
	}
	return left
}

// partitionOf returns which offsets of a partition come back. available is what the bucket has, ascending. A
// partition whose records are not kept there begins at 0 again. live is the restored partition, nil before
// there is one; it may have got new records, or lost old ones to retention.
func partitionOf(kept bool, index int32, was manifest.Partition, available []Range, live *extent) Partition {
	p := Partition{Partition: index}
	if was.End != manifest.Unknown {
		p.BackupEnd = &was.End
	}
	if kept {
		p.Start, p.End = was.Start, was.Start
	}
	if available = without(available, []Range{{End: was.Start}}); len(available) > 0 {
		p.Start, p.End = available[0].Start, available[len(available)-1].End
	}
	known := Range{Start: was.Start, End: max(was.End, p.End)}
	if live != nil {
		p.Start, p.End = live.start, max(live.start, min(p.End, live.end))
	}
	outside := []Range{{End: p.Start}, {Start: p.End, End: known.End}}
	p.Missing = without([]Range{known}, without(available, outside))
	return p
}
