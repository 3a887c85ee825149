package groups

import (
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/chronik-go/chronik/internal/show"
)

// measureLag gives each group a position with its lag for every partition of its topics. The members and the
// offsets must have been fetched.
func (c *cluster) measureLag(groups []*Group) error {
	topics := make(map[string]bool)
	for _, one := range groups {
		for _, topic := range one.topics() {
			topics[topic] = true
		}
	}
	if err := c.listLogs(keysOf(topics)); err != nil {
		return err
	}
	for _, one := range groups {
		if one.measure(c.logs); one.topicsErr != nil {
			c.note("the lag of group %s lacks a topic: %v", show.Text(one.Name), one.topicsErr)
		}
	}
	return c.ctx.Err()
}

// measure adds the partitions without an offset to the positions, and sets their lag and their members.
func (g *Group) measure(logs map[string]topicLogs) {
	found := make(map[topicPartition]*Position, len(g.Positions))
	for _, one := range g.Positions {
		found[topicPartition{one.Topic, one.Partition}] = one
	}
	for _, topic := range g.topics() {
		// Members may subscribe to a topic that does not exist yet.
		if err := logs[topic].err; err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
			g.topicsErr = err
		}
		for number, log := range logs[topic].partitions {
			at := topicPartition{topic, number}
			if found[at] == nil {
				found[at] = &Position{Topic: topic, Partition: number, failed: g.offsetsErr != nil}
				g.Positions = append(g.Positions, found[at])
			}
			found[at].measure(log)
		}
	}
	g.subscribed = nil
	slices.SortFunc(g.Positions, byTopicPartition)
	g.nameMembers(found)
}

// nameMembers says who reads each partition, which several members of a share group may do.
func (g *Group) nameMembers(positions map[topicPartition]*Position) {
	readers := make(map[*Position]int)
	for i := range g.Members {
		for topic, numbers := range g.Members[i].Partitions {
			for _, number := range numbers {
				if p := positions[topicPartition{topic, number}]; p != nil {
					p.Member = g.Members[i].Name()
					readers[p]++
				}
			}
		}
	}
	for p, count := range readers {
		if count > 1 {
			p.Member = show.Counted(count, "member", "members")
		}
	}
}

// measure sets the lag. Deleted records do not count, not even in the lag that the cluster reports for a
// share group. An offset beyond the end, as after a topic was recreated, has no lag.
func (p *Position) measure(log *partitionLog) {
	if p.leaderless = log.leader < 0; log.start < 0 || log.end < 0 {
		return
	}
	p.Start, p.End = &log.start, &log.end
	if !p.failed {
		unread := max(0, log.end-p.next())
		p.Lag = new(min(unread, valueOr(p.Lag, unread)))
	}
}

// next returns the committed offset, or the log start offset if that is larger or nothing is committed.
func (p *Position) next() int64 { return max(valueOr(p.Offset, 0), valueOr(p.Start, 0)) }

// firstUnread returns the offset of the next record, or a lower one if that is unknown.
func (p *Position) firstUnread() int64 { return max(p.next(), p.first) }

// probed reports whether measureTimeLag has looked for the next record.
func (p *Position) probed() bool { return p.TimeLag != nil || p.first > 0 }
