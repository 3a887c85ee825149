package rights

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// Requests about what partitions know of share groups, by which brokers of Kafka speak to each other.
var (
	// begun is for requests that need a share group; it has the name of the other one.
	begun = change(func(s *scene, _ kmsg.Request) { s.does(kmsg.InitializeShareGroupState, 0, nil) })

	workFor = with(func(s *scene, r *kmsg.ShareFetchRequest) {
		begun(s, r)
		r.GroupID, r.MemberID, r.MaxRecords, r.ForgottenTopicsData = &s.group, new("worker"), 1, nil
		r.Topics[0].Partitions[0].AcknowledgementBatches = nil
	})
	acknowledgeUnasked = with(func(s *scene, r *kmsg.ShareAcknowledgeRequest) {
		r.GroupID, r.MemberID, r.ShareSessionEpoch = &s.group, new("worker"), 1
	})
	ofShareState = with(func(s *scene, r *kmsg.ReadShareGroupStateRequest) {
		begun(s, r)
		r.Topics[0].Partitions[0].LeaderEpoch = -1
	})
	ofShareSummary = with(func(_ *scene, r *kmsg.ReadShareGroupStateSummaryRequest) {
		r.Topics[0].Partitions[0].LeaderEpoch = -1
	})
	acceptRecord = with(func(s *scene, r *kmsg.WriteShareGroupStateRequest) {
		begun(s, r)
		known := s.does(kmsg.ReadShareGroupStateSummary, 1, ofShareSummary).(*kmsg.ReadShareGroupStateSummaryResponse)
		p := &r.Topics[0].Partitions[0]
		p.LeaderEpoch, p.StartOffset = known.Topics[0].Partitions[0].LeaderEpoch, 1
	})
	ofSharePartition = with(func(s *scene, r *kmsg.FindCoordinatorRequest) {
		r.CoordinatorType = 2
		r.CoordinatorKeys = []string{s.group + ":" + image.TopicID(s.id).String() + ":0"}
	})
)
