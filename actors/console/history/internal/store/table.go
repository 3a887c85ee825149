package store

import (
	"cmp"
	"slices"
	"strings"
)

const (
	// seriesOverhead is the memory of a series and its map entry, without its name and rows.
	seriesOverhead = 208
	// activitySeconds is about how long past activity protects a series at the bound.
	activitySeconds = 3600
)

// series is the history of one topic or group.
type series struct {
	tracks    [len(Tiers)]track
	seenAt    int64   // the time of the last sample that had it
	droppedAt int64   // its rows up to this time are lost; 0 if none are
	activity  float32 // a moving average of the first two columns
}

func (s *series) rowBytes() (bytes int) {
	for _, one := range s.tracks {
		bytes += 4 * cap(one)
	}
	return bytes
}

// table has all series of one kind within a bound on their memory.
type table struct {
	layout
	limit     int
	series    map[string]*series
	reserved  int   // bytes that the series take with one row in each tier; at most half of limit
	extra     int   // bytes of their further rows
	refusedAt int64 // up to this time, a series that is not in the table may have had values
}

// idleBytes is the memory for the rows of a series that does not change.
func (t *table) idleBytes() int { return len(Tiers) * ((4*t.stride() + 15) &^ 15) }

func (t *table) reservation(name string) int { return seriesOverhead + len(name)*9/8 + t.idleBytes() }

func (t *table) extraBytes(s *series) int { return max(s.rowBytes()-t.idleBytes(), 0) }

// put records the row of a series that a sample has.
func (t *table) put(name string, row []float32, sample *Sample, writes []write) {
	s := t.series[name]
	if s == nil {
		if t.reserved+t.reservation(name) > t.limit/2 {
			t.refusedAt = sample.To
			return
		}
		s = &series{droppedAt: t.refusedAt}
		t.series[strings.Clone(name)] = s
		t.reserved += t.reservation(name)
	}
	s.seenAt = sample.To
	t.update(s, row, sample, writes)
}

func (t *table) update(s *series, row []float32, sample *Sample, writes []write) {
	t.extra -= t.extraBytes(s)
	for _, w := range writes {
		s.tracks[w.tier] = s.tracks[w.tier].put(&t.layout, w, row)
	}
	t.extra += t.extraBytes(s)
	activity := row[0] + row[1]
	if isUnknown(activity) {
		activity = 0
	}
	s.activity = mean(s.activity, activity, min(float32(sample.To-sample.From)/activitySeconds, 1))
	if t.reserved+t.extra > t.limit {
		t.shrink(sample.To)
	}
}

// finish records the series that a sample does not have as absent. It removes them after a day, or at once if
// the table has just refused another series.
func (t *table) finish(sample *Sample, writes []write) {
	for name, s := range t.series {
		switch {
		case s.seenAt == sample.To:
		case s.seenAt < sample.To-day || t.refusedAt == sample.To:
			t.remove(name)
		default:
			t.update(s, t.absent, sample, writes)
		}
	}
}

func (t *table) remove(name string) {
	if s := t.series[name]; s != nil {
		t.reserved -= t.reservation(name)
		t.extra -= t.extraBytes(s)
		delete(t.series, name)
	}
}

// shrink drops the past of the least active series until a quarter of the limit is free. Idle series stay,
// since dropping them would free nothing.
func (t *table) shrink(now int64) {
	var candidates []*series
	for _, s := range t.series {
		if t.extraBytes(s) > 0 {
			candidates = append(candidates, s)
		}
	}
	slices.SortFunc(candidates, func(a, b *series) int {
		return cmp.Or(cmp.Compare(a.activity, b.activity), cmp.Compare(b.droppedAt, a.droppedAt))
	})
	for _, s := range candidates {
		if t.reserved+t.extra <= t.limit*3/4 {
			return
		}
		t.extra -= t.extraBytes(s)
		s.tracks, s.droppedAt = [len(Tiers)]track{}, now
	}
}

// rewind removes the buckets that have anything after a time.
func (t *table) rewind(to int64) {
	t.refusedAt = min(t.refusedAt, to)
	for _, s := range t.series {
		s.seenAt, s.droppedAt = min(s.seenAt, to), min(s.droppedAt, to)
		for i, tier := range Tiers {
			s.tracks[i] = s.tracks[i].truncate(&t.layout, tier.Bucket(to+1))
		}
	}
}

func (t *table) read(name string, tier int, first, last int64) Rows {
	s := t.series[name]
	if s == nil {
		s = &series{droppedAt: t.refusedAt}
	}
	rows := s.tracks[tier].read(&t.layout, first, last)
	for bucket := first; s.droppedAt != 0 && bucket <= min(last, Tiers[tier].Bucket(s.droppedAt)); bucket++ {
		rows.Dropped = true
		row := rows.At(bucket, len(t.absent))
		for column := range row {
			row[column] = unknown
		}
	}
	return rows
}
