package history

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/console/history/internal/store"
)

// The tiers and the numbers of their newest buckets from which the summary is derived.
const (
	recentTier  = 0
	rateBuckets = 30 // a minute
	lagBuckets  = 90 // three minutes

	diskTier, diskBuckets = 2, 60 // an hour
)

// core is the state of the actor.
type core struct {
	store   *store.Store
	current current
	derived bool // current has its trends, which are computed only for a reader
}

func newCore(node int32) core {
	unmeasured := NodeSummary{ID: node, DiskUsed: unknown, DiskFree: unknown}
	unmeasured.Rates = Rates{unknown, unknown, unknown, unknown}
	return core{store: store.New(), current: current{Node: unmeasured}}
}

func (c *core) record(m *measurement) {
	for _, key := range m.deleted {
		c.store.DeleteTopic(key)
	}
	if m.sample != nil {
		c.store.Add(m.sample)
	}
	c.current, c.derived = m.current, false
}

func (c *core) report(wanted selection) *report {
	r := new(report)
	r.Since, r.Latest = c.store.Span()
	if wanted.Summary {
		if !c.derived {
			c.derive()
		}
		r.Current = c.current
		return r
	}
	for tier := range min(wanted.Tier+1, len(store.Tiers)) {
		r.NodeRows[tier] = c.store.Node(tier)
		switch wanted.Scope {
		case Topic:
			r.Rows[tier] = c.store.Topic(wanted.Key, tier)
		case Group:
			r.Rows[tier] = c.store.Group(wanted.Key, tier)
		}
	}
	for _, group := range c.current.Groups {
		if wanted.Scope == Group && group.ID == wanted.Key {
			r.GroupTopics = group.Topics
		}
	}
	return r
}

// derive adds the figures that come from the recent past to c.current.
func (c *core) derive() {
	c.derived = true
	node, rates, lags := &c.current.Node, c.recent(recentTier, rateBuckets), c.recent(recentTier, lagBuckets)
	node.Requests = rates.fit(rates.node, store.NodeColumns, store.Requests).mean()
	disk := c.recent(diskTier, diskBuckets)
	node.DiskGrowth = disk.fit(disk.node, store.NodeColumns, store.DiskUsed).trend()
	node.FullIn = timeToUseUp(c.current.Usable, node.DiskGrowth)

	c.current.Groups = slices.Clone(c.current.Groups) // The sampler uses them again.
	for i := range c.current.Groups {
		group := &c.current.Groups[i]
		rows := c.store.Group(group.ID, recentTier)
		if mean := rates.fit(rows, store.GroupColumns, store.Consumed).mean(); !math.IsNaN(mean) {
			group.Consumed = mean
		}
		if group.Trend = group.Lag; group.Lag > 0 { // No lag has no trend, and an unknown lag an unknown one.
			group.Trend = lags.fit(rows, store.GroupColumns, store.GroupLag).trend()
		}
	}
}

// period is the newest buckets of a tier.
type period struct {
	node              store.Rows
	step, first, last int64
}

func (c *core) recent(tier int, buckets int64) period {
	_, latest := c.store.Span()
	last := store.Tiers[tier].Bucket(latest)
	return period{c.store.Node(tier), store.Tiers[tier].Step, last - buckets + 1, last}
}

// fit returns the regression of one column over the buckets that have samples.
func (p period) fit(rows store.Rows, columns, column int) *regression {
	line := new(regression)
	for bucket := p.first; bucket <= p.last; bucket++ {
		if node := p.node.At(bucket, store.NodeColumns); node != nil && node[store.Covered] > 0 {
			line.add(float64(bucket*p.step), float64(rows.At(bucket, columns)[column]))
		}
	}
	return line
}
