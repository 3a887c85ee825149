package chroniktest

import (
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/internal/chaos/schedule"
)

// twoNodes chooses the ids of two nodes, which differ unless there is only one.
func (s step) twoNodes() (first, second int32) { return s.TwoNodes(len(s.nodes)) }

// partition chooses a partition of a topic that is not internal.
func (s step) partition() (topic string, index int32, ok bool) {
	var partitions []kafkaclient.Partition
	for _, response := range s.metadata() {
		for _, known := range response.Topics {
			if known.IsInternal || strings.HasPrefix(*known.Topic, "_") {
				continue
			}
			for _, state := range known.Partitions {
				partitions = append(partitions, kafkaclient.Partition{Topic: *known.Topic, Index: state.Partition})
			}
		}
	}
	chosen, ok := schedule.Choose(s.Chooser, partitions, kafkaclient.Partition.String)
	return chosen.Topic, chosen.Index, ok
}

func (s step) program() (*Program, bool) {
	name := func(p *Program) string { return "program " + p.name }
	return schedule.Choose(s.Chooser, s.workload.unfinished(), name)
}

// groups returns the ids of the groups at all coordinators that respond.
func (s step) groups() (ids []string) {
	for _, n := range s.nodes {
		if response, err := request[*kmsg.ListGroupsResponse](n, 5, kmsg.NewPtrListGroupsRequest()); err == nil {
			for _, group := range response.Groups {
				ids = append(ids, group.Group)
			}
		}
	}
	return ids
}

// transactionalIDs returns the transactional ids at all coordinators that respond.
func (s step) transactionalIDs() (ids []string) {
	for _, n := range s.nodes {
		response, err := request[*kmsg.ListTransactionsResponse](n, 0, kmsg.NewPtrListTransactionsRequest())
		if err == nil {
			for _, state := range response.TransactionStates {
				ids = append(ids, state.TransactionalID)
			}
		}
	}
	return ids
}

func identity(name string) string { return name }
