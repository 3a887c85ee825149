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
	// agingSeconds is how often a series that has long been absent is updated, which only frees its old rows.
	agingSeconds = 60
)

// series is the history of one topic or group.
type series struct {
	tracks    [len(Tiers)]track
	seenAt    int64   // the time of the last sample that had it
	droppedAt int64   // its rows up to this time are lost; 0 if none are
	activity  float32 // a moving average of the first two columns
	// absentTiers is how many tiers, from the finest on, end with the row of an absent series.
	absentTiers int8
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

	// These let finish skip the absent series, of which there may be thousands, in most samples.
	agedAt        int64 // when the absent series were last updated
	absentTiers   int8  // the least of the absent series
	seen, missing int   // series that this sample has; those of the last sample that it has not had so far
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
	} else if s.absentTiers == 0 {
		t.missing--
	}
	t.seen++
	s.seenAt, s.absentTiers = sample.To, 0
	t.update(s, row, sample.From, sample.To, writes)
}

func (t *table) update(s *series, row []float32, from, to int64, writes []write) {
	t.extra -= t.extraBytes(s)
	for _, w := range writes {
		s.tracks[w.tier] = s.tracks[w.tier].put(&t.layout, w, row)
	}
	t.extra += t.extraBytes(s)
	activity := row[0] + row[1]
	if isUnknown(activity) {
		activity = 0
	}
	s.activity = mean(s.activity, activity, min(float32(to-from)/activitySeconds, 1))
	if t.reserved+t.extra > t.limit {
		t.shrink(to)
	}
}

// finish records the series that a sample does not have as absent. It removes them after a day, or at once if
// the table has just refused another series.
func (t *table) finish(sample *Sample, writes []write) {
	agedAt, changing := t.agedAt, int8(0)
	if sample.To-agedAt >= agingSeconds {
		t.agedAt = sample.To
	}
	for _, w := range writes {
		if w.weight == 1 || !isUnknown(t.absent[0]) { // An unknown rate leaves the mean of a bucket as it is.
			changing = max(changing, int8(w.tier))
		}
	}
	isUnchanged := t.missing == 0 && t.absentTiers > changing && t.agedAt == agedAt && t.refusedAt != sample.To
	if t.seen, t.missing = 0, t.seen; isUnchanged {
		return
	}
	t.absentTiers = int8(len(Tiers))
	for name, s := range t.series {
		switch {
		case s.seenAt == sample.To:
			continue
		case s.seenAt < sample.To-day || t.refusedAt == sample.To:
			t.remove(name)
			continue
		case t.agedAt != agedAt && s.absentTiers > 0:
			t.putAbsent(s, max(agedAt, s.seenAt), sample.To, writes)
		case s.absentTiers <= changing:
			t.putAbsent(s, sample.From, sample.To, writes)
		}
		t.absentTiers = min(t.absentTiers, s.absentTiers)
	}
}

func (t *table) putAbsent(s *series, from, to int64, writes []write) {
	t.update(s, t.absent, from, to, writes)
	for int(s.absentTiers) < len(Tiers) && s.tracks[s.absentTiers].endsWith(&t.layout, t.absent) {
		s.absentTiers++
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
	t.refusedAt, t.agedAt, t.absentTiers = min(t.refusedAt, to), min(t.agedAt, to), 0
	for _, s := range t.series {
		s.seenAt, s.droppedAt, s.absentTiers = min(s.seenAt, to), min(s.droppedAt, to), 0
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
