package eventstore

import (
	"fmt"

	"github.com/chronik-go/chronik/internal/logreader"
)

// minSkippedOffsets is how many offsets Chronik skips at least after a restore or an unclean recovery. All
// histories are whole up to there, whereas fewer missing offsets mean that records were removed.
const minSkippedOffsets = 1 << 30

// passSkippedOffsets advances the index from an offset without a record to the next record, or to end. It
// returns ErrGap unless the broker has skipped those offsets, and still has all that the index covers.
func (p *partition) passSkippedOffsets(from, end int64) error {
	to := from
	for found := false; to < end && !found; {
		records, next, err := p.events.fetch(to, logreader.OneBatch)
		if err != nil {
			return err
		}
		if to, found = next, len(records) > 0; found {
			to = records[0].Offset
		}
	}
	p.mu.Lock()
	followsRecord := from > p.skippedTo
	p.mu.Unlock()
	if followsRecord {
		records, _, err := p.events.fetch(from-1, logreader.OneBatch)
		if err != nil {
			return err
		}
		if len(records) == 0 || records[0].Offset >= from {
			return fmt.Errorf("%w: %s has lost the record at offset %d", ErrGap, p.events, from-1)
		}
	}
	if to-from < minSkippedOffsets {
		return fmt.Errorf("%w: %s has no record at offset %d", ErrGap, p.events, from)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next, p.skippedTo = to, to
	return nil
}
