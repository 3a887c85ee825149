package streams

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/coordinator/groups/membership"
	"github.com/chronik-go/chronik/protocol"
)

// Check returns the error of a heartbeat that is invalid for any group, nil if there is none.
func Check(r *kmsg.StreamsGroupHeartbeatRequest) error {
	if err := membership.CheckIDs(r.Group, &r.MemberID, r.InstanceID, r.RackID); err != nil {
		return err
	}
	lists := 0
	for _, list := range [][]kmsg.TaskIDs{r.ActiveTasks, r.StandbyTasks, r.WarmupTasks} {
		if list != nil {
			lists++
		}
	}
	switch {
	case r.MemberEpoch < membership.Absent:
		return protocol.Errorf(protocol.InvalidRequest,
			"MemberEpoch is %d, but must be greater than or equal to %d.", r.MemberEpoch, membership.Absent)
	case r.MemberEpoch == membership.Absent && r.InstanceID == nil:
		return protocol.Errorf(protocol.InvalidRequest, "InstanceId can't be null.")
	case r.MemberEpoch == 0:
		return checkJoin(r, lists)
	case lists%3 != 0:
		return protocol.Errorf(protocol.InvalidRequest, "If one task-type is non-null, all must be non-null.")
	case r.Topology != nil:
		return protocol.Errorf(protocol.InvalidRequest, "Topology can only be provided when (re-)joining.")
	}
	return nil
}

// checkJoin checks the fields that the first request of a member must have.
func checkJoin(r *kmsg.StreamsGroupHeartbeatRequest, lists int) error {
	switch {
	case r.RebalanceTimeoutMillis == -1:
		return protocol.Errorf(protocol.InvalidRequest, "RebalanceTimeoutMs must be provided in first request.")
	case lists < 3 || len(r.ActiveTasks)+len(r.StandbyTasks)+len(r.WarmupTasks) > 0:
		return protocol.Errorf(protocol.InvalidRequest,
			"ActiveTasks, StandbyTasks and WarmupTasks must be empty when (re-)joining.")
	case r.Topology == nil:
		return protocol.Errorf(protocol.InvalidRequest, "Topology must be non-null when (re-)joining.")
	case r.Topology.Epoch < 0:
		return protocol.Errorf(protocol.StreamsInvalidTopologyEpoch, "The epoch of a topology can't be negative.")
	}
	return checkTopology(r.Topology)
}

// checkTopology checks what does not depend on the topics of the cluster.
func checkTopology(t *kmsg.StreamsGroupHeartbeatRequestTopology) error {
	names := map[string]bool{}
	for i := range t.Subtopologies {
		s := &t.Subtopologies[i]
		switch {
		case len(s.SourceTopicRegex) > 0:
			return protocol.Errorf(protocol.InvalidRequest,
				"Regular expressions for source topics are not supported yet.")
		case names[s.SubtopologyID]:
			return protocol.Errorf(protocol.StreamsInvalidTopology, "There are two subtopologies %s.", s.SubtopologyID)
		case len(s.SourceTopics)+len(s.RepartitionSourceTopics) == 0:
			return protocol.Errorf(protocol.StreamsInvalidTopology, "No source topics found for subtopology %s",
				s.SubtopologyID)
		}
		names[s.SubtopologyID] = true
		for _, topic := range s.StateChangelogTopics {
			if topic.NumPartitions != 0 {
				return protocol.Errorf(protocol.StreamsInvalidTopology,
					"Changelog topic %s must have an undefined partition count, but it is set to %d.",
					topic.Topic, topic.NumPartitions)
			}
		}
		for _, topic := range s.RepartitionSourceTopics {
			if topic.NumPartitions < 0 {
				return protocol.Errorf(protocol.StreamsInvalidTopology, "Repartition topic %s can't have %d partitions.",
					topic.Topic, topic.NumPartitions)
			}
		}
		for _, group := range s.CopartitionGroups {
			if !within(group.SourceTopics, len(s.SourceTopics)) ||
				!within(group.RepartitionSourceTopics, len(s.RepartitionSourceTopics)) {
				return protocol.Errorf(protocol.StreamsInvalidTopology,
					"A copartition group of subtopology %s has topics that the subtopology has not.", s.SubtopologyID)
			}
		}
	}
	return nil
}

// within reports whether all indexes are valid for a list of size elements.
func within(indexes []int16, size int) bool {
	return !slices.ContainsFunc(indexes, func(at int16) bool { return at < 0 || int(at) >= size })
}
