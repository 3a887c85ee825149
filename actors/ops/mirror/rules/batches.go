package rules

import (
	"errors"
	"fmt"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// ErrDamaged says that a batch of the source does not have its CRC, or is no batch at all.
var ErrDamaged = errors.New("is damaged")

// NextBatch cuts the first batch off the records of a fetch response, in format v2 and with its CRC verified.
// It returns nil at the end, where a batch may be cut off. at is the offset that the batch follows.
func NextBatch(records []byte, at protocol.Offset) (next batch.Batch, rest []byte, err error) {
	if next, rest, err = batch.Split(records); err != nil {
		return nil, nil, fmt.Errorf("offset %d: %w", at, err)
	}
	if next == nil {
		return nil, nil, nil
	}
	if next, err = next.ToV2(); err != nil {
		return nil, nil, err
	}
	if _, ok := batch.PeekHeader(next); !ok || next.LastOffset() == math.MaxInt64 || !next.VerifyCRC() {
		return nil, nil, fmt.Errorf("the batch after offset %d %w", at, ErrDamaged)
	}
	return next, rest, nil
}

// ShowsGap reports whether compaction has removed records between an offset and the end of a batch.
func ShowsGap(b batch.Batch, from protocol.Offset) bool {
	return b.NextOffset() > from && protocol.Offset(b.Count()) < b.NextOffset()-min(from, b.BaseOffset())
}

// CheckGap refuses a gap of far more offsets than any real log has deleted. Each filler takes memory.
func CheckGap(from, until protocol.Offset) error {
	const largest = 1 << 43
	if until-from > largest {
		return fmt.Errorf("after offset %d comes %d, which cannot be right", from, until)
	}
	return nil
}

// AppendFillers appends empty batches that cover the offsets [from, until), and name their places.
func AppendFillers(to []batch.Batch, from, until protocol.Offset) ([]batch.Batch, error) {
	if err := CheckGap(from, until); err != nil {
		return nil, err
	}
	for from < until {
		last := min(until-1, from+math.MaxInt32)
		filler := batch.Filler(from, last, 0)
		filler.SetPlace(from)
		to, from = append(to, filler), last+1
	}
	return to, nil
}
