package exporter

import "context"

// maxIdle bounds the idle groups of Lags, which runs whether or not anybody looks at its result.
const maxIdle = 10_000

// GroupLag is the lag of a group that this node coordinates.
type GroupLag struct {
	Group, Type, State string
	Members            int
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
// partition leaders. It may wait for twice queryTimeout, so an actor must not call it. If the node has more
// than maxIdle idle groups, it leaves them out and returns their number.
func (p *Page) Lags(ctx context.Context) (lags []GroupLag, omitted int) {
	if omitted = p.options.Groups.IdleGroups(); omitted <= maxIdle {
		omitted = 0
	}
	r := p.read(ctx, readOptions{skipTimes: true, skipIdle: omitted > 0})
	lags = make([]GroupLag, 0, len(r.groups))
	r.each(func(g *group, positions []position) {
		one := GroupLag{Group: g.Group, Type: g.Type, State: g.State, Members: g.Members, Complete: !g.missing}
		for topic, total := range topicSums(positions) {
			one.Topics = append(one.Topics, TopicLag{
				Topic: topic, Lag: total.lag, Offsets: total.offsets, Committed: total.committed, Complete: total.known,
			})
		}
		lags = append(lags, one)
	})
	return lags, omitted
}
