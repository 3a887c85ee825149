package exporter

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/link"
)

const (
	// maxOffsets bounds the committed offsets that a node shows. Each makes three series.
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
	id        string // escaped
	members   int
	actor     kit.Address
	offsets   []groupactor.Committed // nil: not known
	positions int                    // number of its entries in lagSnapshot.positions
	missing   bool                   // some of its offsets or its lag is unknown
}

// position is a group's committed offset in one partition, with the backlog from that offset.
type position struct {
	topic     string
	partition int32
	committed protocol.Offset // NoOffset if the group has committed only in other partitions
	Backlog
}

// read fetches the committed offsets of this node's groups, and then the backlogs from the partition leaders.
func (p *Page) read(ctx context.Context) *lagSnapshot {
	r, i := &lagSnapshot{at: p.options.Now()}, p.options.Image()
	r.groups, r.left = p.list()
	fetchOffsets(ctx, r.groups)
	asked := p.collect(r, i)
	p.queryLeaders(ctx, r, i, asked)
	first := 0
	for i := range r.groups {
		one := &r.groups[i]
		for _, at := range r.positions[first : first+one.positions] {
			one.missing = one.missing || at.committed != protocol.NoOffset && at.End == protocol.NoOffset
		}
		if first += one.positions; one.missing {
			r.left++
		}
		one.offsets = nil
	}
	return r
}

// list returns the groups that this node coordinates, each once, and how many have ids that are too long. A
// group that is being built again may have two actors for a moment.
func (p *Page) list() (groups []group, long int) {
	p.options.Groups.Each(func(one *groupactor.Summary, actor kit.Address) {
		switch {
		case one.State == "Dead":
		case len(one.Group) > maxGroupIDBytes:
			long++
		default:
			groups = append(groups, group{id: escaped(one.Group), members: one.Members, actor: actor})
		}
	})
	slices.SortFunc(groups, func(a, b group) int { return cmp.Compare(a.id, b.id) })
	return slices.CompactFunc(groups, func(a, b group) bool { return a.id == b.id }), long
}

// fetchOffsets requests the committed offsets of all groups, and waits up to queryTimeout.
func fetchOffsets(ctx context.Context, groups []group) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answers := make(chan groupactor.OffsetsRead, len(groups)) // buffered so that no group blocks
	replyTo := kit.AddressFor("scrape", func(m any) { answers <- m.(groupactor.OffsetsRead) })
	for i := range groups {
		groups[i].missing = true
		groups[i].actor.Tell(groupactor.ReadOffsets{ReplyTo: replyTo, Token: uint64(i)})
	}
	for range groups {
		select {
		case m := <-answers:
			groups[m.Token].offsets, groups[m.Token].missing = m.Offsets, m.Err != nil
		case <-ctx.Done():
			return
		}
	}
}

// collect fills r.positions, up to maxOffsets, and returns their indexes grouped by partition leader.
func (p *Page) collect(r *lagSnapshot, i *image.Image) map[int32][]int {
	asked := map[int32][]int{}
	for g := range r.groups {
		one := &r.groups[g]
		slices.SortFunc(one.offsets, func(a, b groupactor.Committed) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})
		before, size := len(r.positions), 0
		for _, offsets := range byTopic(one.offsets) {
			if topic := i.Topic(offsets[0].Topic); topic != nil {
				size += len(topic.Partitions)
			}
		}
		if before+size > maxOffsets {
			one.missing = true
			continue
		}
		for _, offsets := range byTopic(one.offsets) {
			r.positions = p.add(r.positions, i.Topic(offsets[0].Topic), offsets, asked)
		}
		one.positions = len(r.positions) - before
	}
	return asked
}

// byTopic splits sorted offsets.
func byTopic(offsets []groupactor.Committed) (topics [][]groupactor.Committed) {
	for len(offsets) > 0 {
		same := 1
		for same < len(offsets) && offsets[same].Topic == offsets[0].Topic {
			same++
		}
		topics = append(topics, offsets[:same])
		offsets = offsets[same:]
	}
	return topics
}

// add appends a position for every partition of a topic, as kafka_exporter does, so that partitions without a
// committed offset are visible.
func (p *Page) add(
	positions []position, topic *image.Topic, offsets []groupactor.Committed, asked map[int32][]int,
) []position {
	if topic == nil {
		return positions // it was deleted just now
	}
	local := p.options.Replicas.TopicByID(topic.ID)
	for _, one := range topic.Partitions {
		at := position{
			topic: topic.Name, partition: one.Index, committed: protocol.NoOffset,
			Backlog: Backlog{End: protocol.NoOffset, Since: notKnown},
		}
		for len(offsets) > 0 && offsets[0].Partition <= one.Index {
			if offsets[0].Partition == one.Index {
				at.committed = offsets[0].Offset
				leader := p.options.Leaders.Newest(one.Group, local.Replica(one.Index), p.options.NodeID).Node
				asked[leader] = append(asked[leader], len(positions))
			}
			offsets = offsets[1:]
		}
		positions = append(positions, at)
	}
	return positions
}

// nodeResponse is one node's response to a lag query.
type nodeResponse struct {
	node     int32
	backlogs []Backlog
}

// queryLeaders sends one lag query to each leader, and waits up to queryTimeout.
func (p *Page) queryLeaders(ctx context.Context, r *lagSnapshot, i *image.Image, asked map[int32][]int) {
	delete(asked, partition.NoLeader)
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	answers := make(chan nodeResponse, len(asked))
	for node, which := range asked {
		positions := make([]Position, len(which))
		var topic *image.Topic
		for n, at := range which {
			one := &r.positions[at]
			if topic == nil || topic.Name != one.topic {
				topic = i.Topic(one.topic)
			}
			positions[n] = Position{Topic: topic.ID, Partition: one.partition, Offset: max(one.committed, 0)}
		}
		p.ask(node, positions, answers)
	}
	for range asked {
		select {
		case m := <-answers:
			for n, backlog := range m.backlogs {
				r.positions[asked[m.node][n]].Backlog = backlog
			}
		case <-ctx.Done():
			return
		}
	}
}

// ask sends a lag query to one node. A failure yields an empty response.
func (p *Page) ask(node int32, positions []Position, answers chan<- nodeResponse) {
	replyTo := kit.AddressFor("scrape", func(m any) {
		answer := nodeResponse{node: node}
		switch m := m.(type) {
		case Located:
			answer.backlogs = m.Backlogs
		case link.Returned:
			if m.Err == nil {
				answer.backlogs, _ = decodeBacklogs(m.Body, len(positions)) // nil if it cannot be read
			}
		}
		answers <- answer
	})
	switch {
	case node == p.options.NodeID:
		p.options.Exporter.Tell(Locate{Positions: positions, ReplyTo: replyTo})
	case p.options.Links == nil:
		answers <- nodeResponse{node: node}
	default:
		p.options.Links.Link(node).Tell(link.Call{
			Node: node, Service: link.ServiceExporter, Body: encodePositions(positions),
			Timeout: queryTimeout, ReplyTo: replyTo,
		})
	}
}
