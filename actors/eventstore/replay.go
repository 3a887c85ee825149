package eventstore

import (
	"bytes"
	"fmt"
	"slices"
)

// replayBytes is the size of the events that a replay holds in memory, apart from the last that it has read.
const replayBytes = 256 << 10

// link is the position of an event in its actor's history and in the log.
type link struct{ index, offset int64 }

// replay delivers the events with start <= index < end in order. Events link backwards, so replay walks from
// the event last to start, and notes where each part of replayBytes ends. It then has the oldest part in
// memory, and reads the others a second time, usually from the cache.
func (p *partition) replay(name string, last link, start, end int64, deliver func(any)) error {
	var parts []link    // the last event of each part, newest first
	var bodies [][]byte // the events of the oldest part so far, newest first
	room := 0
	for at := last; at.index >= start; {
		r, err := p.events.read(at.offset)
		if err != nil {
			return fmt.Errorf("event %d: %w", at.index, err)
		}
		if r.kind != kindEvent || r.key != name || r.index != at.index {
			return fmt.Errorf("%w: offset %d of %s is not event %d", ErrGap, at.offset, p.events, at.index)
		}
		if at.index < end {
			if room <= 0 {
				parts, bodies, room = append(parts, at), nil, replayBytes
			}
			bodies = append(bodies, bytes.Clone(r.body)) // The clone releases the batch.
			room -= headerBytes + len(r.body)
		}
		at = link{at.index - 1, r.previous}
	}
	for _, body := range slices.Backward(bodies) {
		event, err := decodeMessage(body)
		if err != nil {
			return fmt.Errorf("event %d: %w", start, err)
		}
		deliver(event)
		start++
	}
	for _, part := range slices.Backward(parts[:len(parts)-1]) {
		if err := p.replay(name, part, start, part.index+1, deliver); err != nil {
			return err
		}
		start = part.index + 1
	}
	return nil
}
