package groups

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/chronik-go/chronik/internal/show"
)

// errNoAnswer stands for a part of a group that no response has contained.
var errNoAnswer = errors.New("its coordinator does not answer")

// describe asks for the members. Each type of group has a request of its own; groups of other types keep what
// the list has.
func (c *cluster) describe(groups []*Group) error {
	names := make(map[string][]string)
	byName := make(map[string]*Group)
	for _, one := range groups {
		byName[one.Name] = one
		one.membersErr = errNoAnswer
		names[one.Type] = append(names[one.Type], one.Name)
	}
	c.describeStreams(groups)
	classic := append(names[classicType], names[""]...)
	if len(classic) > 0 {
		found, err := describeTwice(c, c.admin.DescribeGroups, classic)
		if err := c.toleratePartial(err); err != nil {
			return err
		}
		for _, one := range found {
			members := classicMembers(one.Members)
			byName[one.Group].applyDescription(one.State, one.Protocol, one.Coordinator, members, one.Err, c)
		}
	}
	if len(names[consumerType]) > 0 {
		found, err := describeTwice(c, c.admin.DescribeConsumerGroups, names[consumerType])
		if err := c.toleratePartial(err); err != nil {
			return err
		}
		for _, one := range found {
			members := consumerMembers(one.Members)
			byName[one.Group].applyDescription(one.State, one.AssignorName, one.Coordinator, members, one.Err, c)
		}
	}
	if len(names[shareType]) > 0 {
		found, err := describeTwice(c, c.admin.DescribeShareGroups, names[shareType])
		if err := c.toleratePartial(err); err != nil {
			return err
		}
		for _, one := range found {
			members := shareMembers(one.Members)
			byName[one.GroupID].applyDescription(one.GroupState, one.Assignor, one.Coordinator, members, one.Err, c)
		}
	}
	return nil
}

// describeTwice describes groups, and does so again if that fails altogether while a node is silent. The
// client asks the nodes for coordinators in turn, and does not try the next one by itself.
func describeTwice[T any](c *cluster, describe func(context.Context, ...string) (T, error), names []string,
) (T, error) {
	found, err := describe(c.ctx, names...)
	if shards, is := errors.AsType[*kadm.ShardErrors](err); is && shards.AllFailed && c.unlisted != nil {
		return describe(c.ctx, names...)
	}
	return found, err
}

// withMembers returns the groups that are worth describing if only their members are of interest.
func withMembers(groups []*Group) []*Group {
	return slices.DeleteFunc(slices.Clone(groups), func(g *Group) bool { return g.State == "Empty" })
}

// toleratePartial turns the failure of some nodes into a note. It returns err if all nodes have failed, or if
// err is of another kind.
func (c *cluster) toleratePartial(err error) error {
	shards, some := errors.AsType[*kadm.ShardErrors](err)
	if err == nil || !some || shards.AllFailed {
		return err
	}
	c.note("not all is known: %v", err)
	return nil
}

// applyDescription stores the coordinator's description. A group that was deleted since it was listed keeps
// the listed values.
func (g *Group) applyDescription(
	state, assignor string, coordinator kadm.BrokerDetail, members []Member, err error, c *cluster,
) {
	if g.membersErr = err; err != nil {
		c.note("group %s: %v", show.Text(g.Name), err)
		return
	}
	slices.SortFunc(members, func(a, b Member) int { return cmp.Compare(a.Name(), b.Name()) })
	g.State, g.Assignor, g.Coordinator, g.Members = state, assignor, coordinator.NodeID, members
	for i := range members {
		g.subscribed = append(g.subscribed, members[i].subscribed...)
		g.subscribed = append(g.subscribed, keysOf(members[i].Partitions)...)
	}
}

func classicMembers(found []kadm.DescribedGroupMember) []Member {
	members := make([]Member, len(found))
	for i, one := range found {
		members[i] = Member{
			ID: one.MemberID, Instance: valueOr(one.InstanceID, ""), Client: one.ClientID, Host: host(one.ClientHost),
			Partitions: make(map[string][]int32),
		}
		if joined, is := one.Join.AsConsumer(); is {
			members[i].subscribed = joined.Topics
		}
		if assigned, is := one.Assigned.AsConsumer(); is {
			for _, topic := range assigned.Topics {
				members[i].Partitions[topic.Topic] = slices.Sorted(slices.Values(topic.Partitions))
			}
		}
	}
	return members
}

func consumerMembers(found []kadm.ConsumerGroupMember) []Member {
	members := make([]Member, len(found))
	for i, one := range found {
		members[i] = Member{
			ID: one.MemberID, Instance: valueOr(one.InstanceID, ""), Client: one.ClientID, Host: host(one.ClientHost),
			Partitions: sortedAssignment(one.Assignment),
			// Only the target assignment shows which topics a regular expression matches.
			subscribed: append(one.TargetAssignment.Topics(), one.SubscribedTopics...),
		}
	}
	return members
}

func shareMembers(found []kadm.ShareGroupMember) []Member {
	members := make([]Member, len(found))
	for i, one := range found {
		members[i] = Member{
			ID: one.MemberID, Client: one.ClientID, Host: host(one.ClientHost),
			Partitions: sortedAssignment(one.Assignment), subscribed: one.SubscribedTopicNames,
		}
	}
	return members
}

// host leaves out the slash that Java puts before addresses.
func host(text string) string {
	if len(text) > 1 && text[0] == '/' {
		return text[1:]
	}
	return text
}
