package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/ops/backup/chunks"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/cuts"
	"github.com/chronik-go/chronik/protocol"
)

// Standby takes the cuts that a mirror of this cluster asks for. It needs no bucket.
type Standby struct {
	Env     *request.Env
	Chunks  *chunks.Leader
	Selects func(topic string) bool
	// Call has the Chunks of another node answer a request.
	Call func(ctx context.Context, node int32, r chunks.Request, timeout time.Duration) (chunks.Response, error)
}

func (s *Standby) node() *Node { return &Node{Env: s.Env, Chunks: s.Chunks, standby: s} }

// TakeCut returns a cut of the selected topics with the offsets of all groups. It fails unless it has all.
func (s *Standby) TakeCut(ctx context.Context) (cuts.Cut, error) {
	n, m := s.node(), new(manifest.Manifest)
	before, err := n.current(ctx)
	if err != nil {
		return cuts.Cut{}, err
	}
	since, err := n.sampleOffsets(ctx, before)
	if err == nil {
		m.Groups, m.Unlisted, err = n.positions(ctx, before, m)
	}
	if err != nil {
		return cuts.Cut{}, err
	}
	c, err := n.takeCut(ctx)
	if err == nil {
		err = c.addCommits(ctx, m, since)
	}
	if err != nil {
		return cuts.Cut{}, err
	}
	cut, err := n.cutOf(c.image, c.extents, func(e *extent) (p cuts.Partition, known bool) {
		if e.sample == nil {
			return p, false
		}
		p = cuts.Partition{Start: protocol.Offset(e.sample.Start), End: protocol.Offset(e.sample.End)}
		for _, open := range e.sample.Open {
			p.Open = append(p.Open, image.OpenTransaction{Producer: open.Producer, First: protocol.Offset(open.First)})
		}
		if n.isCompacted(c.image, e.topic) {
			p.Epoch = e.sample.Epoch
		}
		return p, true
	})
	if slices.ContainsFunc(m.Groups, func(group manifest.Group) bool { return group.Carried }) {
		err = cmp.Or(err, errors.New("a group coordinator has not answered"))
	}
	cut.Groups = groupsOfCut(m.Groups, c.image, &cut)
	return cut, err
}

// DescribeCompaction returns how far the leaders have compacted the selected topics.
func (s *Standby) DescribeCompaction(ctx context.Context) (cuts.Cut, error) {
	n, i := s.node(), s.Env.Image()
	extents := extentsOf(slices.DeleteFunc(n.cutTopics(i), func(topic *image.Topic) bool {
		return topic.Internal() || !n.isCompacted(i, topic)
	}))
	if _, err := n.askLeaders(ctx, extents, queryTimeout, n.describeAt, func(int) {}); err != nil {
		return cuts.Cut{}, err
	}
	return n.cutOf(i, extents, func(e *extent) (cuts.Partition, bool) {
		if e.log == nil {
			return cuts.Partition{}, false
		}
		return cuts.Partition{Epoch: e.log.Epoch, Mapped: protocol.Offset(e.log.Mapped)}, true
	})
}

func (n *Node) isCompacted(i *image.Image, topic *image.Topic) bool {
	return kafkaconfig.EffectiveTopic(n.Env.Layers(i, topic)).Compact
}

// cutOf arranges some partitions by their topics, and leaves out the internal ones.
func (n *Node) cutOf(i *image.Image, extents []*extent, describe func(*extent) (cuts.Partition, bool),
) (cuts.Cut, error) {
	cut := cuts.Cut{Topics: map[string]cuts.Topic{}}
	for _, e := range extents {
		p, known := describe(e)
		if !known {
			return cut, fmt.Errorf("%s-%d: %w", e.topic.Name, e.index, cmp.Or(e.err, errNoLeader))
		}
		if topic := cut.Topics[e.topic.Name]; !e.topic.Internal() {
			cut.Topics[e.topic.Name] = cuts.Topic{
				ID: e.topic.ID.String(), Compacted: n.isCompacted(i, e.topic), Partitions: append(topic.Partitions, p),
				Copied: image.HasSource(e.topic) || e.topic.Copy.InDrill(),
			}
		}
	}
	return cut, nil
}

// groupsOfCut returns the offsets that groups have in the topics of a cut.
func groupsOfCut(groups []manifest.Group, i *image.Image, cut *cuts.Cut) (kept []cuts.Group) {
	for _, group := range groups {
		one := cuts.Group{Name: group.Name, Share: group.Share}
		for _, at := range group.Positions {
			if topic := i.TopicByID(image.TopicID(at.Topic)); topic != nil && cut.Topics[topic.Name].ID != "" {
				one.Offsets = append(one.Offsets,
					cuts.Offset{Topic: topic.Name, Partition: at.Partition, Offset: at.Offset, Metadata: at.Metadata})
			}
		}
		if len(one.Offsets) > 0 {
			kept = append(kept, one)
		}
	}
	return kept
}
