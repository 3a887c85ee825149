package rules

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"github.com/chronik-go/chronik/protocol"
)

// MaxStaleKeys is the usual bound of the keys that one pass over a partition tracks.
const MaxStaleKeys = 1 << 20

// KeyComparison compares the logs of a compacted partition, and also finds a key that the source has deleted
// and that has a value in the copy. Nothing repairs that: a tombstone would take the offset of a later
// record.
type KeyComparison struct {
	// Begin returns a new comparison of the same offsets for each pass.
	Begin func() *Comparison
	// Later returns a reader for what the source has now from an offset on, and the start of its log.
	Later func(from protocol.Offset) (later *LogReader, start protocol.Offset, err error)
	// MaxKeys bounds the keys that one pass tracks. More keys take several passes.
	MaxKeys int
}

// Run compares everything and returns an ErrDifferent at the first difference or for a deleted key.
func (k KeyComparison) Run() error {
	seed := maphash.MakeSeed()
	for pass, passes := uint64(0), uint64(1); pass < passes; {
		c := k.Begin()
		c.Compacted, c.seed = true, seed
		c.stale = staleKeys{map[uint64]protocol.Offset{}, pass, passes, k.MaxKeys}
		err := c.Run()
		if errors.Is(err, errTooManyKeys) {
			pass, passes = 0, passes*4
			continue
		}
		if err == nil && len(c.stale.offsets) > 0 {
			err = k.dropReplaced(c)
		}
		if err != nil {
			return err
		}
		if stale := slices.Collect(maps.Values(c.stale.offsets)); len(stale) > 0 {
			return fmt.Errorf("%w: the source has deleted the key of the record at offset %d, and has purged the "+
				"tombstone before an import saw it (delete.retention.ms)", ErrDifferent, slices.Min(stale))
		}
		pass++
	}
	return nil
}

// dropReplaced forgets the stale keys that the source has written again or cut off since the copy was made.
func (k KeyComparison) dropReplaced(c *Comparison) error {
	later, start, err := k.Later(c.Source.until)
	if err != nil {
		return err
	}
	maps.DeleteFunc(c.stale.offsets, func(_ uint64, offset protocol.Offset) bool { return offset < start })
	for b, err := range later.All {
		if err != nil {
			return err
		}
		records, err := entries(b, c.seed, c.Source.until, later.until)
		if err != nil {
			return err
		}
		for _, record := range records {
			delete(c.stale.offsets, record.key)
		}
	}
	return nil
}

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
