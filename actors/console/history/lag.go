package history

import (
	"context"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/exporter"
)

// A reading of the lag wakes every group, so the pause after it grows with its cost.
const (
	pausePerGroup  = 10 * time.Millisecond
	pausePerOffset = time.Millisecond
	maxLagPause    = time.Minute
)

// lagMeter measures the groups that this node coordinates. Samples repeat its last reading until the next.
type lagMeter struct {
	readAt       time.Time
	pause        time.Duration
	coordinators coordinators
	offsets      map[string][]exporter.TopicLag // by group
	groups       []groupState
	omitted      int                       // idle groups that the reading has left out
	total        float64                   // the sum of the lag of all groups
	topics       map[image.TopicID]float64 // the sum of the groups' lag
	unattributed bool                      // some group's topics are unknown
}

// coordinators describes the partitions of __consumer_offsets that this node leads.
type coordinators struct {
	led     int
	epochs  int64 // the sum of their leader epochs
	loading bool
}

func coordinatorsOf(o *Options) (c coordinators) {
	local := o.Env.Replicas.Topic(image.OffsetsTopic)
	if local == nil {
		return c
	}
	for _, replica := range local.Replicas {
		if replica != nil && replica.Leadership().Ready {
			c.led++
			c.epochs += int64(replica.Leadership().Epoch)
		}
	}
	c.loading = !o.Coordinators.All(local.Replicas)
	return c
}

// refresh reads the lag if the pause is over or a coordinator has moved.
func (l *lagMeter) refresh(ctx context.Context, o *Options, now time.Time) {
	before, elapsed := coordinatorsOf(o), now.Sub(l.readAt)
	if before == l.coordinators && elapsed >= 0 && elapsed < l.pause-minSampleSpan {
		return
	}
	lags, omitted := o.Lags(ctx)
	previous, i := l.offsets, o.Env.Image()
	before.loading = before.loading || coordinatorsOf(o) != before
	*l = lagMeter{
		readAt: now, coordinators: before, offsets: map[string][]exporter.TopicLag{},
		groups: make([]groupState, 0, len(lags)), topics: make(map[image.TopicID]float64, len(l.topics)),
		omitted: omitted, pause: time.Duration(omitted) * pausePerOffset,
	}
	for _, group := range lags {
		if group.Complete {
			l.offsets[group.Group] = group.Topics
		}
		consumed := unknown
		if offsets, known := previous[group.Group]; known && group.Complete && elapsed >= minSampleSpan {
			consumed = committedSince(offsets, group.Topics) / elapsed.Seconds()
		}
		l.add(i, group, consumed)
	}
	l.pause = min(l.pause, maxLagPause)
}

func (l *lagMeter) add(i *image.Image, group exporter.GroupLag, consumed float64) {
	state := groupState{ID: group.Group, Consumed: consumed}
	l.pause += pausePerGroup
	for _, one := range group.Topics {
		lag := float64(one.Lag)
		if !one.Complete {
			lag = unknown
		}
		state.Lag += lag
		state.Topics = append(state.Topics, topicLag{one.Topic, lag})
		if topic := i.Topic(one.Topic); topic != nil {
			l.topics[topic.ID] += lag
			l.pause += time.Duration(len(topic.Partitions)) * pausePerOffset
		}
	}
	if !group.Complete {
		state.Lag = unknown
		l.unattributed = l.unattributed || len(group.Topics) == 0
	}
	l.groups, l.total = append(l.groups, state), l.total+state.Lag
}

// committedSince returns by how much a group's offsets have advanced. That is unknown after a partition's
// first commit, which would count the whole log as consumed, and after a reset to earlier offsets.
func committedSince(before, now []exporter.TopicLag) (records float64) {
	continues := func(a, b exporter.TopicLag) bool {
		return a.Topic == b.Topic && a.Committed == b.Committed && a.Offsets <= b.Offsets
	}
	if !slices.EqualFunc(before, now, continues) {
		return unknown
	}
	for i := range now {
		records += float64(now[i].Offsets - before[i].Offsets)
	}
	return records
}

// fill adds the last reading to a sample and to the current figures.
func (l *lagMeter) fill(i *image.Image, sample *store.Sample, now *current) {
	now.Groups, now.GroupsLoading, now.GroupsOmitted = l.groups, l.coordinators.loading, l.omitted
	sample.Groups = make(map[string]store.GroupRow, len(l.groups))
	for _, group := range l.groups {
		sample.Groups[group.ID] = store.GroupRow{float32(group.Consumed), float32(group.Lag)}
	}
	sample.Node[store.NodeLag] = float32(l.total)
	for id, lag := range l.topics {
		if lag != 0 && i.TopicByID(id) != nil {
			row := sample.Topics[keyOf(id)]
			row[store.TopicLag] = float32(lag)
			sample.Topics[keyOf(id)] = row
		}
	}
	switch offsets := i.Topic(image.OffsetsTopic); {
	case offsets == nil: // There are no groups yet, and the shares of all nodes have to add up to 1.
		sample.Node[store.CoordinatorShare] = 1 / sample.Node[store.ClusterSize]
	case !l.coordinators.loading && !l.unattributed:
		sample.Node[store.CoordinatorShare] = float32(l.coordinators.led) / float32(len(offsets.Partitions))
	}
}
