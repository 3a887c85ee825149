package exporter

import "iter"

// lag returns the consumer lag in offsets.
func (p *position) lag() (records int64, known bool) { return p.Lag, p.Lag != notKnown }

// offset returns the committed offset, or the start offset of a share group. It is -1 if there is none.
func (p *position) offset() (offset int64, known bool) {
	if p.share {
		return int64(p.ShareStart), p.Lag != notKnown
	}
	return int64(p.committed), true
}

// age returns how many milliseconds ago the first record was written that a group has not read, 0 if there is
// none. A producer's clock may be ahead of ours.
func (p *position) age(now int64) (ms int64, known bool) {
	switch {
	case p.Lag == notKnown || p.Since == notKnown:
		return 0, false
	case p.Since == upToDate:
		return 0, true
	}
	return max(now-p.Since, 0), true
}

// undated counts the partitions with unread records whose age is not known: it was too late to look, or they
// have no time.
func (r *lagSnapshot) undated() (count int) {
	for i := range r.positions {
		lag, known := r.positions[i].lag()
		if known && lag > 0 && r.positions[i].Since == notKnown {
			count++
		}
	}
	return count
}

// sum adds up the known values of some positions.
type sum struct {
	offsets, lag int64
	committed    int  // the positions that have an offset
	offsetsKnown bool // every offset is known
	known        bool // every lag is known
}

func sumOf(positions []position) sum {
	s := sum{offsetsKnown: true, known: true}
	for i := range positions {
		offset, known := positions[i].offset()
		if s.offsetsKnown = s.offsetsKnown && known; offset >= 0 {
			s.offsets += offset
			s.committed++
		}
		lag, known := positions[i].lag()
		s.lag += max(lag, 0)
		s.known = s.known && known
	}
	return s
}

// topicSums iterates over the topics of one group's positions.
func topicSums(positions []position) iter.Seq2[string, sum] {
	return func(yield func(string, sum) bool) {
		for rest := positions; len(rest) > 0; {
			same := 1
			for same < len(rest) && rest[same].topic == rest[0].topic {
				same++
			}
			if !yield(rest[0].topic, sumOf(rest[:same])) {
				return
			}
			rest = rest[same:]
		}
	}
}

// each calls fn with the positions of each group.
func (r *lagSnapshot) each(fn func(g *group, positions []position)) {
	rest := r.positions
	for i := range r.groups {
		fn(&r.groups[i], rest[:r.groups[i].positions])
		rest = rest[r.groups[i].positions:]
	}
}

func (p *Page) writeGroups(t *text, r *lagSnapshot) {
	t.family("kafka_consumergroup_members", "Members of the consumer, streams or share group.")
	for i := range r.groups {
		t.series()
		t.label("consumergroup", r.groups[i].id)
		t.is(int64(r.groups[i].Members))
	}
	writePositions(t, r, "kafka_consumergroup_current_offset",
		"The offset up to which the group has read the partition; -1 if it has committed none.",
		(*position).offset, t.is)
	writePositions(t, r, "kafka_consumergroup_lag",
		"Offsets of the partition that the group has not read, counted from the log start at the earliest.",
		(*position).lag, t.is)
	now := r.at.UnixMilli()
	writePositions(t, r, "kafka_consumergroup_lag_seconds",
		"Age of the oldest record of the partition that the group has not read, unless aborted; 0 if none.",
		func(at *position) (int64, bool) { return at.age(now) }, t.seconds)
	writeSums(t, r, "kafka_consumergroup_current_offset_sum", "The group's offsets in the topic, added up.",
		func(s sum) (int64, bool) { return s.offsets, s.offsetsKnown })
	writeSums(t, r, "kafka_consumergroup_lag_sum", "Offsets of the topic that the group has not read.",
		func(s sum) (int64, bool) { return s.lag, s.known })
	t.family("kafka_consumergroup_lag_seconds_unknown",
		"Partitions of groups that a broker coordinates whose lag is known in records, and not yet in seconds.")
	t.series()
	t.number("broker", p.options.NodeID)
	t.is(int64(r.undated()))
	t.family("kafka_consumergroups_left_out",
		"Groups that a broker coordinates whose lag is not known, or not in full.")
	t.series()
	t.number("broker", p.options.NodeID)
	t.is(int64(r.left))
}

// writePositions writes a metric of groups by partition.
func writePositions(
	t *text, r *lagSnapshot, name, help string, value func(*position) (int64, bool), is func(int64),
) {
	t.family(name, help)
	r.each(func(g *group, positions []position) {
		for i := range positions {
			if found, known := value(&positions[i]); known {
				t.series()
				t.label("consumergroup", g.id)
				t.number("partition", positions[i].partition)
				t.label("topic", positions[i].topic)
				is(found)
			}
		}
	})
}

// writeSums writes a metric of groups by topic.
func writeSums(t *text, r *lagSnapshot, name, help string, value func(sum) (int64, bool)) {
	t.family(name, help)
	r.each(func(g *group, positions []position) {
		for topic, total := range topicSums(positions) {
			if found, known := value(total); known {
				t.series()
				t.label("consumergroup", g.id)
				t.label("topic", topic)
				t.is(found)
			}
		}
	})
}
