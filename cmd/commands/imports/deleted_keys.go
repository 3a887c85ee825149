package imports

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// maxStaleKeys bounds the keys that one pass over a partition tracks. More keys take several passes.
const maxStaleKeys = 1 << 20

var errTooManyKeys = errors.New("too many keys for one pass")

// staleKeys tracks the keys whose last value in the copy is a record that the source no longer has. If no
// later record replaces such a value, the source has deleted the key and purged the tombstone.
type staleKeys struct {
	offsets      map[uint64]protocol.Offset // By the hash of the key.
	pass, passes uint64                     // A pass tracks the hashes that equal pass modulo passes.
	limit        int
}

// add takes note of a record that only the copy has.
func (s *staleKeys) add(record entry) error {
	switch {
	case s.offsets == nil || record.key%s.passes != s.pass:
	case record.tombstone:
		delete(s.offsets, record.key)
	case len(s.offsets) >= s.limit:
		return errTooManyKeys
	default:
		s.offsets[record.key] = record.offset
	}
	return nil
}

// compareKeys compares all of a partition from an offset on, and fails if a key that the source has deleted
// has a value in the copy. An import cannot repair that: a tombstone would take the offset of a later record.
func (r *run) compareKeys(
	ctx context.Context, one *work, at topicPartition, from protocol.Offset, limit int,
) error {
	seed := maphash.MakeSeed()
	for pass, passes := uint64(0), uint64(1); pass < passes; {
		c := r.comparison(ctx, one, at, from, one.parts[at.number].end)
		c.compacted, c.seed = true, seed
		c.stale = staleKeys{map[uint64]protocol.Offset{}, pass, passes, limit}
		err := c.run()
		if errors.Is(err, errTooManyKeys) {
			pass, passes = 0, passes*4
			continue
		}
		if err == nil && len(c.stale.offsets) > 0 {
			err = r.dropReplaced(ctx, at, c)
		}
		if err != nil {
			return err
		}
		if stale := slices.Collect(maps.Values(c.stale.offsets)); len(stale) > 0 {
			return fmt.Errorf("%w: the source has deleted the key of the record at offset %d, and has purged the "+
				"tombstone before an import saw it (delete.retention.ms)", errDifferent, slices.Min(stale))
		}
		pass++
	}
	return nil
}

// dropReplaced forgets the stale keys that the source has written again or cut off since the copy was made.
func (r *run) dropReplaced(ctx context.Context, at topicPartition, c *comparison) error {
	logs, err := r.from.describeTopics(ctx, []string{at.topic})
	if err != nil {
		return err
	}
	if err := logs[at.topic].check(int(at.number) + 1); err != nil {
		return err
	}
	now := logs[at.topic].spans[at.number]
	maps.DeleteFunc(c.stale.offsets, func(_ uint64, offset protocol.Offset) bool { return offset < now.start })
	for b, err := range r.from.logReader(ctx, at, c.source.until, now.stable).all {
		if err != nil {
			return err
		}
		later, err := entries(b, c.seed, c.source.until, now.stable)
		if err != nil {
			return err
		}
		for _, record := range later {
			delete(c.stale.offsets, record.key)
		}
	}
	return nil
}
