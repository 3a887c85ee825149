package groups

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeStreams asks for the members of the streams groups (KIP-1071) among groups. The client library does
// not route StreamsGroupDescribe, so each request goes to the node that has listed its groups.
func (c *cluster) describeStreams(groups []*Group) {
	byNode, byName := map[int32][]string{}, map[string]*Group{}
	for _, one := range groups {
		if one.Type == streamsType {
			byNode[one.Coordinator], byName[one.Name] = append(byNode[one.Coordinator], one.Name), one
		}
	}
	for node, names := range byNode {
		request := kmsg.NewPtrStreamsGroupDescribeRequest()
		request.Groups = names
		response, err := request.RequestWith(c.ctx, c.client.Broker(int(node)))
		if err != nil {
			c.note("node %d does not describe its streams groups: %v", node, err)
			continue
		}
		for _, one := range response.Groups {
			if g := byName[one.Group]; g != nil {
				g.applyDescription(one.State, valueOr(one.AssignorName, ""), kadm.BrokerDetail{NodeID: node},
					streamsMembers(&one), kerr.ErrorForCode(one.ErrorCode), c)
			}
		}
	}
}

// streamsMembers converts active tasks to partitions: task n of a subtopology reads partition n of each of
// its source topics.
func streamsMembers(g *kmsg.StreamsGroupDescribeResponseGroup) []Member {
	sources := map[string][]string{}
	var all []string
	if g.Topology != nil {
		for _, one := range g.Topology.Subtopologies {
			topics := slices.Clone(one.SourceTopics)
			for _, repartition := range one.RepartitionSourceTopics {
				topics = append(topics, repartition.Topic)
			}
			sources[one.SubtopologyID], all = topics, append(all, topics...)
		}
	}
	members := make([]Member, len(g.Members))
	for i, one := range g.Members {
		var assigned kadm.TopicsSet
		for _, tasks := range one.Assignment.ActiveTasks {
			for _, topic := range sources[tasks.SubtopologyID] {
				assigned.Add(topic, tasks.Partitions...)
			}
		}
		members[i] = Member{
			ID: one.MemberID, Instance: valueOr(one.InstanceID, ""), Client: one.ClientID, Host: host(one.ClientHost),
			Partitions: sortedAssignment(assigned), subscribed: all,
		}
	}
	return members
}
