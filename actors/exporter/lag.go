package exporter

import "github.com/chronik-go/chronik/protocol"

// lag returns the consumer lag in offsets. Without a committed offset it is -1, as in kafka_exporter.
func (p *position) lag() (records int64, known bool) {
	switch {
	case p.committed == protocol.NoOffset:
		return -1, true
	case p.End == protocol.NoOffset:
		return 0, false
	}
	return int64(max(p.End-p.committed, 0)), true
}

// age returns how many milliseconds ago the first record was written that a group has not read, 0 if there is
// none. A producer's clock may be ahead of ours.
func (p *position) age(now int64) (ms int64, known bool) {
	switch {
	case p.committed == protocol.NoOffset || p.End == protocol.NoOffset || p.Since == notKnown:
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

// sum is what a group has read of a topic. Without the lag of each partition there is no sum.
type sum struct {
	offsets, lag int64
	known        bool
}

func sumOf(positions []position) sum {
	s := sum{known: true}
	for i := range positions {
		if positions[i].committed == protocol.NoOffset {
			continue
		}
		s.offsets += int64(positions[i].committed)
		lag, known := positions[i].lag()
		s.lag += lag
		s.known = s.known && known
	}
	return s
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
	t.family("kafka_consumergroup_members", "Members of the consumer group.")
	for i := range r.groups {
		t.series()
		t.label("consumergroup", r.groups[i].id)
		t.is(int64(r.groups[i].members))
	}
	writePositions(t, r, "kafka_consumergroup_current_offset",
		"The offset up to which the group has read the partition; -1 if it reads only others.",
		func(at *position) (int64, bool) { return int64(at.committed), true }, t.is)
	writePositions(t, r, "kafka_consumergroup_lag",
		"Offsets of the partition that the group has not read, deleted ones included; -1 if it has read none.",
		(*position).lag, t.is)
	now := r.at.UnixMilli()
	writePositions(t, r, "kafka_consumergroup_lag_seconds",
		"Age of the oldest record of the partition that the group has not read; 0 if there is none.",
		func(at *position) (int64, bool) { return at.age(now) }, t.seconds)
	writeSums(t, r, "kafka_consumergroup_current_offset_sum", "The group's offsets in the topic, added up.",
		func(s sum) (int64, bool) { return s.offsets, true })
	writeSums(t, r, "kafka_consumergroup_lag_sum", "Records of the topic that the group has not read.",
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
		for len(positions) > 0 {
			same := 1
			for same < len(positions) && positions[same].topic == positions[0].topic {
				same++
			}
			if found, known := value(sumOf(positions[:same])); known {
				t.series()
				t.label("consumergroup", g.id)
				t.label("topic", positions[0].topic)
				t.is(found)
			}
			positions = positions[same:]
		}
	})
}
