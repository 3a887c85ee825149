package exporter

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

const (
	// maxOffsets bounds the pairs of a group and a partition that a node shows. Each makes three series.
	maxOffsets = 100_000
	// maxGroupIDBytes bounds a group id. Kafka allows 32 KB, which would be repeated in each series.
	maxGroupIDBytes = 512
)

// lagSnapshot holds the committed offsets and the lag of the groups that this node coordinates.
type lagSnapshot struct {
	at        time.Time
	groups    []group    // by id
	positions []position // of all groups, in their order; by topic and partition
	left      int        // groups whose lag is not known, or not in full
}

type group struct {
	*groupactor.Summary
	id        string // escaped
	source    *groupactor.Source
	offsets   []groupactor.Committed // sorted; nil once the positions are made
	topics    []string               // all topics that count towards the lag, sorted; likewise
	positions int                    // number of its entries in lagSnapshot.positions
	missing   bool                   // some of its offsets or its lag is unknown
}

// position is a group's committed offset in one partition, with the backlog from that offset.
type position struct {
	topic     string
	partition int32
	share     bool            // the group is a share group, whose offset is Backlog.ShareStart
	committed protocol.Offset // NoOffset if the group has not committed in this partition
	Backlog
}

type readOptions struct{ skipTimes, skipIdle bool }

// read fetches the committed offsets of this node's groups, and then the backlogs from the partition leaders.
func (p *Page) read(ctx context.Context, options readOptions) *lagSnapshot {
	r := &lagSnapshot{at: p.options.Now()}
	r.groups, r.left = p.list(options.skipIdle)
	fetchOffsets(ctx, r.groups, p.options.Image())
	p.queryLeaders(ctx, r, p.collect(r, p.options.Image()), options.skipTimes)
	r.each(func(g *group, positions []position) {
		g.offsets, g.topics = nil, nil
		if g.missing = g.missing || !sumOf(positions).known; g.missing {
			r.left++
		}
	})
	return r
}

// list returns the groups that this node coordinates, each once, and how many have ids that are too long. A
// group that is being built again may have two actors for a moment.
func (p *Page) list(skipIdle bool) (groups []group, long int) {
	each := p.options.Groups.Each
	if skipIdle {
		each = p.options.Groups.EachActive
	}
	each(func(one *groupactor.Summary, source *groupactor.Source) {
		switch {
		case one.State == "Dead":
		case len(one.Group) > maxGroupIDBytes:
			long++
		default:
			groups = append(groups, group{Summary: one, id: escaped(one.Group), source: source})
		}
	})
	slices.SortFunc(groups, func(a, b group) int { return cmp.Compare(a.id, b.id) })
	return slices.CompactFunc(groups, func(a, b group) bool { return a.id == b.id }), long
}

// fetchOffsets reads the committed offsets of all groups. The idle groups come last, since an actor may
// retire before it answers. Their offsets are unpacked only until maxOffsets are.
func fetchOffsets(ctx context.Context, groups []group, current *image.Image) {
	askActors(ctx, groups)
	unpacked := 0
	for i := range groups {
		if idle := groups[i].source.Idle(); idle != nil && unpacked < maxOffsets {
			groups[i].store(idle.ReadOffsets(current))
			unpacked += len(groups[i].offsets)
		}
	}
}

// askActors requests the offsets of the groups that have an actor, and waits up to queryTimeout.
func askActors(ctx context.Context, groups []group) {
	var asked []int
	for i := range groups {
		if groups[i].missing = true; groups[i].source.Idle() == nil {
			asked = append(asked, i)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answers := make(chan groupactor.OffsetsRead, len(asked)) // buffered so that no group blocks
	replyTo := kit.AddressFor("scrape", func(m any) { answers <- m.(groupactor.OffsetsRead) })
	for _, i := range asked {
		groups[i].source.Actor.Tell(groupactor.ReadOffsets{ReplyTo: replyTo, Token: uint64(i)})
	}
	for range asked {
		select {
		case m := <-answers:
			groups[m.Token].store(m)
		case <-ctx.Done():
			return
		}
	}
}

// store takes a group's reply. A negative offset is how clients withdraw a commit, so it counts as none.
func (g *group) store(m groupactor.OffsetsRead) {
	g.offsets = slices.DeleteFunc(m.Offsets, func(one groupactor.Committed) bool { return one.Offset < 0 })
	slices.SortFunc(g.offsets, func(a, b groupactor.Committed) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
	})
	for i, one := range g.offsets {
		if i == 0 || one.Topic != g.offsets[i-1].Topic {
			m.Topics = append(m.Topics, one.Topic)
		}
	}
	slices.Sort(m.Topics)
	g.topics, g.missing = slices.Compact(m.Topics), m.Err != nil
}

// collect fills r.positions, up to maxOffsets, and returns the query for each partition leader.
func (p *Page) collect(r *lagSnapshot, i *image.Image) leaderQueries {
	total := 0
	for g := range r.groups {
		one := &r.groups[g]
		for _, name := range one.topics {
			if topic := i.Topic(name); topic != nil {
				one.positions += len(topic.Partitions)
			}
		}
		if total+one.positions > maxOffsets {
			one.positions, one.topics, one.missing = 0, nil, true
		}
		total += one.positions
	}
	r.positions = make([]position, 0, total)
	queries := leaderQueries{byNode: map[int32]*leaderQuery{}, capacity: total / max(len(i.Brokers()), 1)}
	for g := range r.groups {
		for _, name := range r.groups[g].topics {
			if topic := i.Topic(name); topic != nil {
				p.add(r, &r.groups[g], topic, queries)
			}
		}
	}
	return queries
}

// add appends a position for every partition of a topic. It consumes g.offsets up to that topic, so the
// topics of a group must be added in order.
func (p *Page) add(r *lagSnapshot, g *group, topic *image.Topic, queries leaderQueries) {
	for len(g.offsets) > 0 && g.offsets[0].Topic < topic.Name {
		g.offsets = g.offsets[1:]
	}
	local := p.options.Replicas.TopicByID(topic.ID)
	for _, one := range topic.Partitions {
		at := position{
			topic: topic.Name, partition: one.Index, share: g.Type == "share", committed: protocol.NoOffset,
			Backlog: unknownBacklog,
		}
		for len(g.offsets) > 0 && g.offsets[0].Topic == topic.Name && g.offsets[0].Partition <= one.Index {
			if g.offsets[0].Partition == one.Index {
				at.committed = g.offsets[0].Offset
			}
			g.offsets = g.offsets[1:]
		}
		asked := Position{Topic: topic.ID, Partition: one.Index, Offset: max(at.committed, 0)}
		if at.share {
			asked.ShareGroup = g.Group
		}
		leader := p.options.Leaders.Newest(one.Group, local.Replica(one.Index), p.options.NodeID).Node
		queries.add(leader, asked, len(r.positions))
		r.positions = append(r.positions, at)
	}
}
