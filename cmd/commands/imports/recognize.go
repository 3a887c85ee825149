package imports

import (
	"context"
	"errors"
	"fmt"

	"github.com/chronik-go/chronik/actors/ops/mirror/rules"
	"github.com/chronik-go/chronik/protocol"
)

// window is how many offsets are compared at either end of a partition.
const window = 500

// recognize makes sure that a topic which is there already is a copy of the source's, by what imports have
// recorded of it (known, which may be nil) and by the records at the ends of its partitions.
func (r *run) recognize(ctx context.Context, one *work, here *log, known *stateValue) error {
	common, unproven := false, false
	for i, copy := range here.spans {
		at, low, high := topicPartition{one.Name, int32(i)}, max(copy.start, one.parts[i].there.start), copy.end
		if known != nil {
			if err := r.checkWriters(ctx, at, copy, known); err != nil {
				return err
			}
			one.parts[i].compared = min(offsetAt(known.Compared, at.number), high)
		}
		unproven = unproven || known == nil && copy.start < high || one.sourceID == "" && low < high
		for _, ends := range [][2]protocol.Offset{{max(low, high-window), high}, {low, min(low+window, high)}} {
			c := r.comparison(ctx, one, at, ends[0], ends[1])
			c.Settled, c.Compacted = high, c.Compacted || ends[1] <= one.parts[i].compared && one.sourceID != ""
			if err := c.Run(); errors.Is(err, rules.ErrDifferent) {
				return &differentError{one.Name, fmt.Sprintf("in partition %d, %v", i, err)}
			} else if err != nil {
				return err
			}
			common = common || c.Equal > 0
		}
	}
	if unproven && !common {
		return &differentError{one.Name, "they have no records in common"}
	}
	return nil
}

// checkWriters refuses a copy to which a client has written. After an interrupted import the end of the copy
// is unknown; then a producer id gives a client away, since copied batches have none.
func (r *run) checkWriters(ctx context.Context, at topicPartition, copy span, known *stateValue) error {
	written := &differentError{at.topic, fmt.Sprintf("somebody has written to partition %d", at.number)}
	if known.Ends != nil {
		if copy.end > offsetAt(known.Ends, at.number) {
			return written
		}
		return nil
	}
	for b, err := range r.to.logReader(ctx, at, max(copy.start, copy.stable-window), copy.stable).All {
		if err != nil {
			return err
		}
		if b.HasProducer() {
			return written
		}
	}
	return nil
}

// offsetAt returns the offset of a partition, which is 0 for a partition that was added later.
func offsetAt(offsets []protocol.Offset, partition int32) protocol.Offset {
	if int(partition) < len(offsets) {
		return offsets[partition]
	}
	return 0
}
