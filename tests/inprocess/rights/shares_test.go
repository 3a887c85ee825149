package rights

import (
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// shareGroup is the share group of a scene. The other one has offsets of consumers and cannot become it.
func (s *scene) shareGroup() string { return s.prefix + "sharers" }

// share makes a member of it that has the topic's partition.
func (s *scene) share() {
	for epoch := int32(0); ; time.Sleep(100 * time.Millisecond) {
		got := s.does(kmsg.ShareGroupHeartbeat, 1, with(func(_ *scene, r *kmsg.ShareGroupHeartbeatRequest) {
			joinShareGroup(s, r)
			r.MemberEpoch = epoch
		})).(*kmsg.ShareGroupHeartbeatResponse)
		epoch = got.MemberEpoch
		if got.Assignment != nil && len(got.Assignment.TopicPartitions) > 0 {
			return
		}
	}
}

// Requests about share groups.
var (
	joinShareGroup = with(func(s *scene, r *kmsg.ShareGroupHeartbeatRequest) {
		r.GroupID, r.MemberID = s.shareGroup(), "sharer"
	})
	describeShareGroup = with(func(s *scene, r *kmsg.ShareGroupDescribeRequest) { r.GroupIDs = []string{s.shareGroup()} })
	ofShareMember      = with(func(s *scene, r *kmsg.ShareGroupDescribeRequest) {
		s.share()
		describeShareGroup(s, r)
	})
	describeShares = with(func(s *scene, r *kmsg.DescribeShareGroupOffsetsRequest) { r.Groups[0].GroupID = s.shareGroup() })
	ofShares       = with(func(s *scene, r *kmsg.DescribeShareGroupOffsetsRequest) {
		s.share()
		describeShares(s, r)
	})
	alterShares = with(func(s *scene, r *kmsg.AlterShareGroupOffsetsRequest) {
		r.GroupID, r.Topics[0].Partitions[0].StartOffset = s.shareGroup(), 1
	})
	deleteShares = with(func(s *scene, r *kmsg.DeleteShareGroupOffsetsRequest) {
		s.does(kmsg.AlterShareGroupOffsets, 0, alterShares)
		r.GroupID = s.shareGroup()
	})
)
