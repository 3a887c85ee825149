package exporter

import "context"

// GroupLag is the lag of a group that this node coordinates.
type GroupLag struct {
	Group, Type, State string
	Members            int
	Idle               bool       // the group has no actor; see groupactor.Idle
	Complete           bool       // all topics of the group are listed, and each of them is complete
	Topics             []TopicLag // sorted by name
}

// TopicLag is the lag of a group in all partitions of a topic.
type TopicLag struct {
	Topic     string
	Lag       int64 // only a lower bound unless Complete is set
	Offsets   int64 // the sum of the committed offsets, or of a share group's start offsets
	Committed int   // the number of partitions that have such an offset
	Complete  bool
}

// Lags returns the lag of the groups that this node coordinates. It reads only memory, here and on the
// partition leaders. It may wait for twice queryTimeout, so an actor must not call it.
func (p *Page) Lags(ctx context.Context) []GroupLag {
	r := p.read(ctx, true)
	lags := make([]GroupLag, 0, len(r.groups))
	r.each(func(g *group, positions []position) {
		one := GroupLag{Group: g.Group, Type: g.Type, State: g.State, Members: g.Members, Complete: !g.missing}
		one.Idle = g.source.Idle() != nil
		for topic, total := range topicSums(positions) {
			one.Topics = append(one.Topics, TopicLag{
				Topic: topic, Lag: total.lag, Offsets: total.offsets, Committed: total.committed, Complete: total.known,
			})
		}
		lags = append(lags, one)
	})
	return lags
}
