package streams

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// partitionsByEndpoint returns the routing table for interactive queries: the endpoint of each member, with
// the partitions that its tasks read.
func (g *Group) partitionsByEndpoint(p *plan) []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint {
	endpoints := []kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpoint{}
	for _, id := range g.MemberIDs() {
		m := g.Members.Get(id)
		if m.endpoint == nil {
			continue
		}
		one := kmsg.NewStreamsGroupHeartbeatResponsePartitionsByUserEndpoint()
		one.UserEndpoint = kmsg.Endpoint{Host: m.endpoint.Host, Port: m.endpoint.Port}
		g.eachSource(p, m.Assigned.Active, func(topic string, partitions []int32) {
			one.ActivePartitions = append(one.ActivePartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointActivePartition{
					Topic: topic, Partitions: partitions,
				})
		})
		g.eachSource(p, m.Assigned.Replicas(), func(topic string, partitions []int32) {
			one.StandbyPartitions = append(one.StandbyPartitions,
				kmsg.StreamsGroupHeartbeatResponsePartitionsByUserEndpointStandbyPartition{
					Topic: topic, Partitions: partitions,
				})
		})
		endpoints = append(endpoints, one)
	}
	return endpoints
}

// eachSource calls fn for each source topic of the tasks, with the partitions that they read.
func (g *Group) eachSource(p *plan, tasks records.Tasks, fn func(topic string, partitions []int32)) {
	for _, part := range tasks.BySubtopology() {
		for i := range g.topology.Subtopologies {
			s := &g.topology.Subtopologies[i]
			if s.SubtopologyID != part[0].Subtopology {
				continue
			}
			for _, name := range sourcesOf(s) {
				var partitions []int32
				for _, t := range part {
					if t.Partition < p.sources[name] {
						partitions = append(partitions, t.Partition)
					}
				}
				if len(partitions) > 0 {
					fn(name, partitions)
				}
			}
		}
	}
}
