package jobs

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/ops/backup/manifest"
	"github.com/chronik-go/chronik/internal/requests"
	"github.com/chronik-go/chronik/protocol"
)

const (
	listGroupsVersion = 5
	shareType         = "share"
)

// groupScan collects the committed offsets of all groups.
type groupScan struct {
	*Node
	image  *image.Image
	before map[string]*manifest.Group // in the previous backup, by name
	known  requests.Known             // nil if finished ranges are not wanted
}

// positions returns the groups with committed offsets, and whether some coordinator failed to list its
// groups. Groups of the previous backup are queried even if unlisted: a leaderless coordinator partition
// lists nothing, and only a group's own coordinator can confirm that the group is gone.
func (n *Node) positions(ctx context.Context, i *image.Image, before *manifest.Manifest,
) (groups []manifest.Group, unlisted bool, err error) {
	if i.Topic(image.OffsetsTopic) == nil {
		return nil, false, nil // no group was ever used
	}
	c, shares := groupScan{Node: n, image: i, before: map[string]*manifest.Group{}}, map[string]bool{}
	// A standby has read the ranges itself. Until its first queue, a cluster can go back to the previous
	// release, which could not read the backup.
	if n.standby == nil && i.Format() >= image.QueueFormat {
		c.known = requests.Known{}
	}
	for at := range before.Groups {
		one := &before.Groups[at]
		c.before[string(one.Name)], shares[string(one.Name)] = one, one.Share
	}
	complete := c.list(ctx, shares)
	for wait := (retrier{limit: queryTimeout}); !complete && wait.pause(ctx); {
		complete = c.list(ctx, shares)
	}
	var left []*manifest.Group
	groups = make([]manifest.Group, len(shares))
	for at, name := range slices.Sorted(maps.Keys(shares)) {
		groups[at] = manifest.Group{Name: []byte(name), Share: shares[name]}
		left = append(left, &groups[at])
	}
	for wait := (retrier{limit: queryTimeout}); ; {
		if err := each(ctx, len(left), func(ctx context.Context, at int) error {
			c.fill(ctx, left[at])
			return nil
		}); err != nil {
			return nil, false, err
		}
		left = slices.DeleteFunc(left, func(one *manifest.Group) bool { return !one.Carried })
		if len(left) == 0 || !wait.pause(ctx) {
			break
		}
	}
	groups = slices.DeleteFunc(groups, func(one manifest.Group) bool {
		return len(one.Positions) == 0 && !one.Carried
	})
	return groups, !complete, ctx.Err()
}

// list adds the groups of all coordinators, each with whether it is a share group. It returns false if some
// may be missing.
func (c *groupScan) list(ctx context.Context, shares map[string]bool) (complete bool) {
	topic, leaders := c.image.Topic(image.OffsetsTopic), map[int32]bool{}
	for index := range topic.Partitions {
		leaders[c.leader(topic, int32(index))] = true
	}
	complete = true
	for leader := range leaders {
		r := &kmsg.ListGroupsRequest{Version: listGroupsVersion}
		response, err := ask[*kmsg.ListGroupsResponse](ctx, c.Node, leader, r)
		if err != nil || response.ErrorCode != 0 {
			complete = false
			continue
		}
		for _, one := range response.Groups {
			shares[one.Group] = one.GroupType == shareType
		}
	}
	return complete
}

// fill fetches the offsets of a group. If the response is incomplete, the previous backup supplies the rest.
func (c *groupScan) fill(ctx context.Context, group *manifest.Group) {
	name := string(group.Name)
	positions, complete := c.fetch(ctx, name, group.Share)
	if before := c.before[name]; !complete && before != nil {
		positions = append(positions, before.Positions...)
	}
	positions = firstOfEach(positions)
	group.Carried, group.Positions = !complete, slices.DeleteFunc(positions, func(one manifest.Position) bool {
		topic := c.image.TopicByID(image.TopicID(one.Topic))
		return topic == nil || topic.Internal()
	})
}

// firstOfEach sorts positions, and keeps the first one of each partition.
func firstOfEach(positions []manifest.Position) []manifest.Position {
	order := func(a, b manifest.Position) int {
		return cmp.Or(image.TopicID(a.Topic).Compare(image.TopicID(b.Topic)), cmp.Compare(a.Partition, b.Partition))
	}
	slices.SortStableFunc(positions, order)
	return slices.CompactFunc(positions, func(a, b manifest.Position) bool { return order(a, b) == 0 })
}

// fetch returns the committed offsets of a consumer group, or the state of a share group.
func (c *groupScan) fetch(ctx context.Context, name string, share bool,
) (positions []manifest.Position, complete bool) {
	coordinator := c.Env.Coordinator(image.OffsetsTopic, name)
	response, err := ask[kmsg.Response](ctx, c.Node, coordinator, c.known.FetchOffsets(share, false, name))
	groups := c.known.FetchedOffsets(response, name)
	if err != nil || len(groups) != 1 {
		return nil, false
	}
	complete = isFinal(groups[0].ErrorCode)
	for _, p := range groups[0].Offsets {
		complete = complete && (p.ErrorCode == 0 || !share && isFinal(p.ErrorCode))
		one := manifest.Position{Topic: p.Topic.ID, Partition: p.Partition, Offset: p.Offset, Finished: p.Finished}
		if topic := c.image.Topic(p.Topic.Name); !share && topic != nil {
			one.Topic = manifest.TopicID(topic.ID)
		}
		if p.Metadata != nil {
			one.Metadata = []byte(*p.Metadata)
		}
		if p.ErrorCode == 0 && p.Offset >= 0 { // The caller drops the positions in unknown topics.
			positions = append(positions, one)
		}
	}
	return positions, complete
}

// isFinal reports whether a response with this error code is complete and needs no retry.
func isFinal(code int16) bool { return code == 0 || protocol.Code(code) == protocol.GroupIDNotFound }
