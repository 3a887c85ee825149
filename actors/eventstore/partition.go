package eventstore

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

const (
	// A reader that is more than maxLagRecords behind looks for a checkpoint.
	maxLagRecords = 256
	// A writer catches up first if the index is older than maxIndexAge, because it cannot skip to a
	// checkpoint once it waits for its own record.
	maxIndexAge = time.Second
)

// partition keeps the index of one partition of the events. Its callers do the reading, one at a time.
type partition struct {
	store                          *Store
	events, snapshots, checkpoints *partitionLog
	reading                        singleflight.Group

	mu              sync.Mutex // never held during a request
	index           index
	next            int64 // the index covers all records before this offset
	skippedTo       int64 // where the last offsets ended that the broker has skipped
	advanced        time.Time
	pending         map[int64]*outcome // the writes in progress, by record id
	checkpointed    int64              // the offset that the latest known checkpoint reaches
	sinceCheckpoint int                // the bytes of the records that were applied since then
}

// outcome is what became of a record.
type outcome struct {
	seen, accepted bool
	before, after  entry
}

// lookup returns an entry that reflects every write that was acknowledged before the call. It finds the end
// of the log by writing a barrier, because a leader that was replaced unawares still answers ListOffsets.
func (p *partition) lookup(name string) (entry, error) {
	if err := p.append(record{kind: kindBarrier}); err != nil {
		return entry{}, err
	}
	p.maybeCheckpoint()
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.index.get(name), nil
}

// commit writes a record, and returns ErrConflict if the rules reject it.
func (p *partition) commit(r record) (outcome, error) {
	if err := p.maybeRefresh(); err != nil {
		return outcome{}, err
	}
	if r.id == 0 {
		r.id = rand.Int64()
	}
	var result outcome
	p.mu.Lock()
	p.pending[r.id] = &result
	p.mu.Unlock()
	err := p.append(r)
	p.mu.Lock()
	delete(p.pending, r.id)
	p.mu.Unlock()
	switch {
	case err != nil:
		return result, fmt.Errorf("the outcome is unknown: %w", err)
	case !result.seen:
		return result, fmt.Errorf("%w: %s lacks the record that it acknowledged", ErrGap, p.events)
	case !result.accepted:
		return result, fmt.Errorf("%w: the next event is %d", ErrConflict, result.after.next)
	}
	p.maybeCheckpoint()
	return result, nil
}

func (p *partition) maybeRefresh() error {
	p.mu.Lock()
	age := time.Since(p.advanced)
	p.mu.Unlock()
	if age <= maxIndexAge {
		return nil
	}
	end, err := p.events.end()
	if err != nil {
		return err
	}
	return p.catchUp(end)
}

// append writes a record and advances the index beyond it.
func (p *partition) append(r record) error {
	known := p.position()
	offset, err := p.events.append(r.key, r.value())
	if err != nil {
		return err
	}
	if offset < known {
		return fmt.Errorf("%w: %s has shrunk from offset %d to %d", ErrGap, p.events, known, offset)
	}
	p.maybeApply(r, offset) // A record that directly follows the index need not be read back.
	return p.catchUp(offset + 1)
}

func (p *partition) position() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.next
}

// catchUp advances the index to the offset end. Concurrent callers share one read, and its failure.
func (p *partition) catchUp(end int64) error {
	for p.position() < end {
		if _, err, _ := p.reading.Do("", func() (any, error) { return nil, p.readTo(end) }); err != nil {
			return err
		}
	}
	return nil
}

func (p *partition) readTo(end int64) error {
	p.mu.Lock()
	recovering := len(p.pending) == 0 // Otherwise a write reads its own record back.
	skip := recovering && (p.next == 0 || end-p.next > max(maxLagRecords, int64(len(p.index.entries))))
	p.mu.Unlock()
	if skip {
		if err := p.loadCheckpoint(); err != nil {
			return err
		}
	}
	for from := p.position(); from < end; from = p.position() {
		records, next, err := p.events.fetch(from, scanBytes)
		if err != nil {
			return err
		}
		if recovering {
			p.store.cache.add(p.events.cacheKey, records)
		}
		for _, raw := range records {
			r, err := p.events.decode(raw)
			if err != nil {
				return err
			}
			p.maybeApply(r, raw.Offset)
		}
		if reached := p.position(); reached < next {
			if err := p.passSkippedOffsets(reached, end); err != nil {
				return err
			}
		}
	}
	return nil
}

// maybeApply applies the record if it is the next one.
func (p *partition) maybeApply(r record, offset int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if offset != p.next {
		return
	}
	p.next, p.advanced = offset+1, time.Now()
	p.sinceCheckpoint += len(r.key) + headerBytes + len(r.body)
	before := p.index.get(r.key)
	after, accepted := before.apply(r, offset)
	if accepted {
		p.index.merge(r.key, after)
	}
	// If a retry has duplicated a record, the first copy decides.
	if result := p.pending[r.id]; result != nil && !result.seen {
		*result = outcome{seen: true, accepted: accepted, before: before, after: after}
	}
}
