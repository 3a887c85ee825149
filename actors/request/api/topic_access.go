package api

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/groups/streams"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/request"
)

// topicAccess keeps topics that a client may not describe out of its assignments and of answers about groups.
// The client has not asked for these topics by name, so no refusal is audited.
type topicAccess struct {
	env    *request.Env
	client request.Client
}

var _ map[topicAccess]bool // classic.TopicAccess requires a comparable type.

// MayDescribe implements classic.TopicAccess.
func (a topicAccess) MayDescribe(topic string) bool {
	return a.env.May(a.client, acl.Describe, acl.Topic(topic))
}

func (a topicAccess) hides(topic string) bool { return !a.MayDescribe(topic) }

// visible returns a copy of names without the topics that the client may not describe.
func (a topicAccess) visible(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), a.hides)
}

// redact removes the topics that the client may not describe from the answer to a StreamsGroupHeartbeat. Only
// the topology that a member brings is authorized when it joins. The group may have a newer topology, and
// permissions may have been revoked since.
func (a topicAccess) redact(answer *streams.Answer) {
	if answer.Topology == nil {
		return
	}
	for i := range answer.Status {
		status := &answer.Status[i]
		if streams.NamesTopics(status.StatusCode) && slices.ContainsFunc(requiredTopics(answer.Topology), a.hides) {
			status.StatusDetail = "The group's topology has topics that the client is not authorized to describe."
		}
	}
	type (
		active  = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition
		standby = kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition
	)
	for i := range answer.PartitionsByUserEndpoint {
		e := &answer.PartitionsByUserEndpoint[i]
		e.ActivePartitions = slices.DeleteFunc(e.ActivePartitions, func(p active) bool { return a.hides(p.Topic) })
		e.StandbyPartitions = slices.DeleteFunc(e.StandbyPartitions, func(p standby) bool {
			return a.hides(p.Topic)
		})
	}
}
