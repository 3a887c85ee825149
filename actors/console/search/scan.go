package search

import (
	"bytes"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/internal/schema/serde"
)

// Limits of one scan of a partition.
const (
	chunkBytes   = 128 << 10
	smallChunk   = 64 << 10
	fewOffsets   = 100 // of which a small chunk is enough
	maxFetches   = 8   // for one window
	widest       = 1 << 40
	growthFactor = 4 // of successive windows, if their records are evaluated
)

// Headers of a record come up to twice Query.Cut and fewBytes, all together.
const (
	fewBytes    = 1000
	headerBytes = 64 // that one takes beside its texts
)

// done reports whether this step has nothing more to do in the range.
func (p *Part) done(most int) bool {
	return p.From >= p.Until || p.Problem != 0 || p.drained || len(p.Hits) >= most
}

// forward reads one chunk at the beginning of a range.
func (s *step) forward(p *Part) error {
	full := false
	got, err := s.fetch(p, p.From, p.From, chunkFor(p.Until-p.From), func(record *kgo.Record) bool {
		if record.Offset >= p.Until {
			return false
		}
		if hit, matches := s.examine(record, &p.Unevaluated); matches {
			p.Hits = append(p.Hits, hit)
		}
		p.From = record.Offset + 1
		full = len(p.Hits) == s.query.Most || s.overdue()
		return !full
	})
	switch {
	case err != nil || p.Problem != 0 || p.drained || full:
		return err
	case got.size > 0:
		p.From = min(max(p.From, got.next), p.Until)
	default:
		p.drained = true
	}
	return nil
}

// backward scans a window at the end of a range, in offset order. If the window needs too many fetches or too
// much time, it is abandoned for a narrower one, because its beginning alone lacks the newest records.
func (s *step) backward(p *Part) error {
	low := max(p.From, p.Until-p.width)
	floor := p.From
	if s.program != nil {
		floor = low // Evaluating a whole batch may take longer than a step.
	}
	w := window{found: last{most: s.query.Most - len(p.Hits)}}
	first, at, size := low, low, 0
	for fetches := 1; at < p.Until; fetches++ {
		abandoned := false
		got, err := s.fetch(p, at, floor, chunkFor(p.width), func(record *kgo.Record) bool {
			if record.Offset >= p.Until {
				return false
			}
			if hit, matches := s.examine(record, &w.unevaluated); matches {
				w.found.add(hit)
			}
			abandoned = record.Offset < p.Until-1 && s.overdue()
			return !abandoned
		})
		if err != nil || p.Problem != 0 || p.drained {
			return err
		}
		if got.size == 0 {
			break // at is the last stable offset, or beyond it
		}
		if fetches == 1 {
			first, low = min(low, got.first), max(floor, min(low, got.first))
		}
		size, at = size+got.size, max(at, got.next)
		floor = at
		switch {
		case !abandoned && (at >= p.Until || p.width == 1):
		case abandoned, s.wait > 0:
			p.width = 1 // the last batch alone, or each step would end before the window ends
			return s.backward(p)
		case fetches == maxFetches:
			p.width = max(1, min(p.width, at-low)/2)
			return nil
		}
	}
	if s.program == nil {
		p.width = offsetsOfChunk(p.Until-low, size)
	} else {
		p.width = min(growthFactor*p.width, offsetsOfChunk(max(at, p.Until)-first, size))
	}
	w.commit(p, low)
	return nil
}

// offsetsOfChunk returns how many offsets fill a chunk, if so many offsets have had size bytes.
func offsetsOfChunk(offsets int64, size int) int64 {
	return min(widest, max(1, chunkBytes*min(offsets, widest)/int64(max(size, 1))))
}

// window is what a backward scan has found so far, in offset order.
type window struct {
	found       last
	unevaluated int64
}

// commit moves the hits to p, newest first, and ends its range at low, where the window begins.
func (w *window) commit(p *Part, low int64) {
	hits, all := w.found.hits()
	for i := range hits {
		hits[i].Unevaluated = p.Unevaluated + w.unevaluated - hits[i].Unevaluated
	}
	if all {
		p.Until, p.Unevaluated = low, p.Unevaluated+w.unevaluated
	} else { // The others are found when these have been shown.
		p.Until, p.Unevaluated = hits[0].Offset, hits[0].Unevaluated
	}
	slices.Reverse(hits)
	p.Hits = append(p.Hits, hits...)
}

// last keeps the last hits of many.
type last struct {
	most    int
	some    []Hit
	dropped bool
}

func (l *last) add(one Hit) {
	if len(l.some) == 2*l.most {
		l.drop()
	}
	l.some = append(l.some, one)
}

func (l *last) drop() {
	l.some = append(l.some[:0], l.some[len(l.some)-l.most:]...)
	l.dropped = true
}

// hits returns them, and whether that is all there were.
func (l *last) hits() (hits []Hit, all bool) {
	if len(l.some) > l.most {
		l.drop()
	}
	return l.some, !l.dropped
}

// chunkFor returns how much to read at a time of so many offsets.
func chunkFor(offsets int64) int32 {
	if offsets <= fewOffsets {
		return smallChunk
	}
	return chunkBytes
}

// keep copies a record into a Hit, truncated to Query.Cut.
func (s *step) keep(record *kgo.Record) Hit {
	cut := func(whole []byte) Bytes {
		part := bytes.Clone(whole[:min(len(whole), s.query.Cut)])
		s.kept += len(part)
		return Bytes{Data: part, Size: len(whole)}
	}
	hit := Hit{
		Partition: record.Partition, Offset: record.Offset, Time: record.Timestamp.UnixMilli(),
		Key: cut(record.Key), Value: cut(record.Value),
	}
	hit.Key.Decoded = s.decodeTruncated(serde.KeyOf(record))
	hit.Value.Decoded = s.decodeTruncated(serde.ValueOf(record))
	most := s.kept + 2*s.query.Cut + fewBytes
	for _, one := range record.Headers {
		if hit.Short = s.kept > most; hit.Short {
			break
		}
		s.kept += headerBytes
		hit.Headers = append(hit.Headers, Header{Key: string(cut([]byte(one.Key)).Data), Value: cut(one.Value)})
	}
	return hit
}
