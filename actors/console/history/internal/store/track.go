package store

import (
	"math"
	"slices"
)

// layout describes one kind of row.
type layout struct {
	rates  int       // how many of the first columns are rates
	absent []float32 // the row of a series that a sample does not have
}

func (l *layout) stride() int { return 1 + len(l.absent) }

// track is one series in one tier, run-length encoded. Each entry is a bucket number followed by the bits of
// a row, and holds until the next entry. Before the first entry the series is absent.
type track []uint32

// write says where a sample goes.
type write struct {
	tier   int
	bucket int64
	weight float32 // the sample's part of all that the bucket has so far
}

var unknown = float32(math.NaN())

func isUnknown(value float32) bool { return math.IsNaN(float64(value)) }

// last returns a column of the newest row.
func (t track) last(l *layout, column int) float32 {
	if len(t) == 0 {
		return l.absent[column]
	}
	return math.Float32frombits(t[len(t)-len(l.absent)+column])
}

func (t track) endsWith(l *layout, row []float32) bool {
	for column, value := range row {
		if last := t.last(l, column); last != value && !(isUnknown(last) && isUnknown(value)) {
			return false
		}
	}
	return true
}

// put merges a row into a bucket, which must not be older than the newest entry.
func (t track) put(l *layout, w write, row []float32) track {
	t = t.expire(l, w.bucket-Tiers[w.tier].Buckets()+1)
	if t.endsWith(l, row) {
		return t
	}
	before, stride := t, l.stride()
	if len(t) == 0 || t[len(t)-stride] != uint32(w.bucket) {
		if len(t)+stride > cap(t) {
			t = t.withCapacity(min(len(t)*5/4, int(Tiers[w.tier].Buckets())*stride) + stride)
		}
		t = t[:len(t)+stride]
		t[len(t)-stride] = uint32(w.bucket)
	}
	for column, value := range row {
		if column < l.rates {
			value = mean(before.last(l, column), value, w.weight)
		}
		t[len(t)-len(row)+column] = math.Float32bits(value)
	}
	return t
}

// mean adds a value with a weight to a running mean, and skips what is unknown.
func mean(before, value, weight float32) float32 {
	switch {
	case weight == 1 || isUnknown(before):
		return value
	case isUnknown(value):
		return before
	}
	return before + (value-before)*weight
}

// withCapacity copies the track. The capacity is rounded up to what the allocator really takes.
func (t track) withCapacity(words int) track { return append(slices.Grow(track(nil), words), t...) }

// expire removes the entries that end before the oldest bucket, and releases memory that is mostly unused.
func (t track) expire(l *layout, oldest int64) track {
	cut, stride := 0, l.stride()
	for cut+stride < len(t) && int64(t[cut+stride]) <= oldest {
		cut += stride
	}
	if cut == 0 {
		return t
	}
	if t = slices.Delete(t, 0, cut); len(t) < cap(t)/2 {
		return t.withCapacity(len(t))
	}
	return t
}

// truncate removes the entries from a bucket on.
func (t track) truncate(l *layout, bucket int64) track {
	for len(t) > 0 && int64(t[len(t)-l.stride()]) >= bucket {
		t = t[:len(t)-l.stride()]
	}
	return t
}

// read decodes the buckets from first to last.
func (t track) read(l *layout, first, last int64) Rows {
	rows := Rows{First: first, Values: make([]float32, 0, int(max(last-first+1, 0))*len(l.absent))}
	end := 0
	for bucket := first; bucket <= last; bucket++ {
		for end < len(t) && int64(t[end]) <= bucket {
			end += l.stride()
		}
		for column := range l.absent {
			rows.Values = append(rows.Values, t[:end].last(l, column))
		}
	}
	return rows
}
