package cuts

import (
	"slices"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/internal/finished"
)

// timeBytes is what Fitted leaves free for Cut.At.
const timeBytes = 256

func (g Group) hasFinished() bool {
	return slices.ContainsFunc(g.Offsets, func(at Offset) bool { return at.Finished != "" })
}

// Fitted returns the cut with as many finished ranges as a cluster can store: what fits into MaxBytes, and
// none before its first queue, since it can go back to a release that does not read them. The partitions with
// the most ranges lose their last ones, and their groups become Partial. Those jobs are delivered again,
// which is better than to have no cut.
func (c Cut) Fitted(current *image.Image) Cut {
	if current.Format() < image.QueueFormat {
		return c.limited(0)
	}
	return c.fitted()
}

func (c Cut) fitted() Cut {
	for {
		most := 0
		for _, group := range c.Groups {
			for _, at := range group.Offsets {
				most = max(most, len(at.Finished.List()))
			}
		}
		if most == 0 {
			return c
		}
		value, _ := Encode(&c) // It returns a value that is too large together with the error.
		if len(value) <= MaxBytes-timeBytes {
			return c
		}
		c = c.limited(int(float64(most) * 0.9 * MaxBytes / float64(len(value))))
	}
}

// limited returns a cut in which no partition has more than a number of finished ranges.
func (c Cut) limited(ranges int) Cut {
	c.Groups = slices.Clone(c.Groups)
	for i := range c.Groups {
		group := &c.Groups[i]
		group.Offsets = slices.Clone(group.Offsets)
		for j, at := range group.Offsets {
			if list := at.Finished.List(); len(list) > ranges {
				group.Offsets[j].Finished, group.Partial = finished.Of(list[:ranges]...), true
			}
		}
	}
	return c
}
