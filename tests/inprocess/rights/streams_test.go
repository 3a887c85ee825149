package rights

import "github.com/twmb/franz-go/pkg/kmsg"

// application is the streams group of a scene: an application that reads its topic.
func (s *scene) application() string { return s.prefix + "application" }

// Requests about streams groups.
var (
	joinApplication = with(func(s *scene, r *kmsg.StreamsGroupHeartbeatRequest) {
		part, topology := kmsg.NewStreamsGroupHeartbeatRequestTopologySubtopology(),
			kmsg.NewStreamsGroupHeartbeatRequestTopology()
		part.SubtopologyID, part.SourceTopics = "0", []string{s.topic}
		topology.Subtopologies = append(topology.Subtopologies, part)
		fresh := kmsg.NewStreamsGroupHeartbeatRequest()
		fresh.Version, fresh.Group, fresh.MemberID, fresh.Topology = r.Version, s.application(), "instance", &topology
		fresh.RebalanceTimeoutMillis = 60_000
		fresh.ActiveTasks, fresh.StandbyTasks, fresh.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		*r = fresh
	})
	describeApplication = with(func(s *scene, r *kmsg.StreamsGroupDescribeRequest) {
		r.Groups = []string{s.application()}
	})
	ofApplication = with(func(s *scene, r *kmsg.StreamsGroupDescribeRequest) {
		s.does(kmsg.StreamsGroupHeartbeat, 1, joinApplication)
		describeApplication(s, r)
	})
)
