package eventstore

import (
	"bytes"
	"fmt"
	"slices"
)

const (
	// One pass of a replay remembers at most replayParts positions and replayBytes of events. The events that
	// do not fit are read again.
	replayParts = 1024
	replayBytes = 4 << 20
)

// link is the position of an event in its actor's history and in the log.
type link struct{ index, offset int64 }

// replay delivers the events with start <= index < end in order. Events link backwards, so replay walks from
// the event last to start, divides the range into parts on the way, and then replays each part.
func (p *partition) replay(name string, last link, start, end int64, deliver func(any)) error {
	type part struct {
		last link
		body []byte // set if the part is one event that fits into memory
	}
	var parts []part
	stride, room := (end-start+replayParts-1)/replayParts, replayBytes
	for at := last; at.index >= start; {
		r, err := p.events.read(at.offset)
		if err != nil {
			return fmt.Errorf("event %d: %w", at.index, err)
		}
		if r.kind != kindEvent || r.key != name || r.index != at.index {
			return fmt.Errorf("%w: offset %d of %s is not event %d", ErrGap, at.offset, p.events, at.index)
		}
		if at.index < end && (end-1-at.index)%stride == 0 {
			found := part{last: at}
			if stride == 1 && room > 0 {
				found.body, room = bytes.Clone(r.body), room-len(r.body) // The clone releases the batch.
			}
			parts = append(parts, found)
		}
		at = link{at.index - 1, r.previous}
	}
	for _, part := range slices.Backward(parts) {
		if part.body != nil {
			event, err := decodeMessage(part.body)
			if err != nil {
				return fmt.Errorf("event %d: %w", start, err)
			}
			deliver(event)
		} else if err := p.replay(name, part.last, start, part.last.index+1, deliver); err != nil {
			return err
		}
		start = part.last.index + 1
	}
	return nil
}
