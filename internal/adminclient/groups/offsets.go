package groups

import (
	"cmp"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/show"
)

// topicPartition identifies a partition.
type topicPartition struct {
	topic     string
	partition int32
}

// fetchOffsets gives each group a position for each of its offsets, or sets its offsetsErr.
func (c *cluster) fetchOffsets(groups []*Group) {
	consumers, shares := map[string]*Group{}, map[string]*Group{}
	for _, one := range groups {
		one.offsetsErr = errNoAnswer
		switch {
		case c.session.Lacks(acl.Describe, acl.Group(one.Name)):
			one.offsetsErr = kerr.GroupAuthorizationFailed
		case one.Type == shareType:
			shares[one.Name] = one
		default:
			consumers[one.Name] = one
		}
	}
	if len(consumers) > 0 {
		c.fetchCommits(consumers)
	}
	if len(shares) > 0 {
		c.fetchShareOffsets(shares)
	}
	for _, one := range groups {
		if one.offsetsErr != nil {
			c.note("the positions of group %s are not known: %v", show.Text(one.Name), one.offsetsErr)
		}
	}
}

func (c *cluster) fetchCommits(groups map[string]*Group) {
	answers := c.admin.FetchManyOffsets(c.ctx, keysOf(groups)...)
	for name, g := range groups {
		answer, found := answers[name]
		if !found {
			continue
		}
		g.offsetsErr = answer.Err
		for topic, partitions := range answer.Fetched {
			for number, one := range partitions {
				if one.Err != nil || one.At >= 0 {
					g.Positions = append(g.Positions, newPosition(topic, number, one.At, one.Err != nil))
				}
			}
		}
	}
}

// fetchShareOffsets sets the start offsets and the lag of share groups, which have no committed offsets. The
// cluster computes their lag, since share consumers acknowledge records out of order.
func (c *cluster) fetchShareOffsets(groups map[string]*Group) {
	request := kmsg.NewPtrDescribeShareGroupOffsetsRequest()
	for name := range groups {
		request.Groups = append(request.Groups, kmsg.DescribeShareGroupOffsetsRequestGroup{GroupID: name})
	}
	for _, shard := range c.client.RequestSharded(c.ctx, request) {
		if shard.Err != nil {
			for _, asked := range shard.Req.(*kmsg.DescribeShareGroupOffsetsRequest).Groups {
				groups[asked.GroupID].offsetsErr = shard.Err
			}
			continue
		}
		for _, answer := range shard.Resp.(*kmsg.DescribeShareGroupOffsetsResponse).Groups {
			if g := groups[answer.GroupID]; g != nil {
				g.storeShareOffsets(&answer)
			}
		}
	}
}

func (g *Group) storeShareOffsets(answer *kmsg.DescribeShareGroupOffsetsResponseGroup) {
	g.offsetsErr = kerr.ErrorForCode(answer.ErrorCode)
	for _, topic := range answer.Topics {
		for _, one := range topic.Partitions {
			p := newPosition(topic.Topic, one.Partition, one.StartOffset, one.ErrorCode != 0)
			if !p.failed && one.Lag >= 0 {
				p.Lag = new(one.Lag)
			}
			g.Positions = append(g.Positions, p)
		}
	}
}

func newPosition(topic string, partition int32, offset int64, failed bool) *Position {
	p := &Position{Topic: topic, Partition: partition, failed: failed}
	if !failed && offset >= 0 {
		p.Offset = &offset
	}
	return p
}

func keysOf[V any](set map[string]V) []string { return slices.Sorted(maps.Keys(set)) }

func byTopicPartition(a, b *Position) int {
	return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
}
