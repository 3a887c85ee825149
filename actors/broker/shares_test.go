package broker

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/protocol"
)

// share sends heartbeats of a member of a share group that reads orders, until it has partitions.
func (n *node) share(ctx context.Context, group, member string) (epoch int32) {
	n.t.Helper()
	r := kmsg.NewPtrShareGroupHeartbeatRequest()
	r.GroupID, r.MemberID, r.SubscribedTopicNames = group, member, []string{"orders"}
	eventually(ctx, n.t, "partitions for "+member, func() bool {
		got, err := n.ask(ctx, r, 1)
		if err != nil {
			return false
		}
		response := got.(*kmsg.ShareGroupHeartbeatResponse)
		r.MemberEpoch = response.MemberEpoch
		return response.ErrorCode == 0 && response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0
	})
	return r.MemberEpoch
}

// TestShareGroupFromItsFirstMemberToItsEnd: administrators see it with their own tools, move it and delete it, and
// not while it has members.
func TestShareGroupFromItsFirstMemberToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := bounded(t)
		n := startNode(t)
		defer n.stop()
		n.produceMany(ctx, 20)
		epoch := n.share(ctx, "workers", "a")
		n.mustList(ctx, "workers Stable")

		client := n.newClient()
		defer client.Close()
		admin := kadm.NewClient(client)
		shown, err := admin.DescribeShareGroups(ctx, "workers")
		if err != nil || shown.Error() != nil || len(shown["workers"].Members) != 1 || shown["workers"].Assignor != "simple" {
			t.Fatalf("got %+v, %v", shown, err)
		}
		move := kadm.Offsets{}
		move.Add(kadm.Offset{Topic: "orders", Partition: 0, At: 1})
		if _, err := admin.AlterShareGroupOffsets(ctx, "workers", move); err == nil {
			t.Error("got a group with members that was moved")
		}
		n.mustDelete(ctx, "workers", protocol.NonEmptyGroup)

		leave := kmsg.NewPtrShareGroupHeartbeatRequest()
		leave.GroupID, leave.MemberID, leave.MemberEpoch = "workers", "a", -1
		if got, err := n.ask(ctx, leave, 1); err != nil || got.(*kmsg.ShareGroupHeartbeatResponse).ErrorCode != 0 {
			t.Fatalf("got %+v, %v in epoch %d", got, err, epoch)
		}
		if moved, err := admin.AlterShareGroupOffsets(ctx, "workers", move); err != nil || moved.Error() != nil {
			t.Fatalf("got %v, %v", moved, err)
		}
		found, err := admin.DescribeShareGroupOffsets(ctx, "workers")
		if err != nil || found.Error() != nil {
			t.Fatalf("got %v, %v", found, err)
		}
		if at, known := found["workers"].Offsets.Lookup("orders", 0); !known || at.StartOffset != 1 || at.Lag <= 0 {
			t.Errorf("got %+v, want offset 1 and what is behind it", at)
		}
		deleted, err := admin.DeleteShareGroupOffsets(ctx, "workers", "orders")
		if err != nil || deleted.Error() != nil {
			t.Errorf("got %v, %v", deleted, err)
		}
		n.mustDelete(ctx, "workers", protocol.None)
		n.mustList(ctx)

		named := []kmsg.DescribeShareGroupOffsetsRequestGroupTopic{{Topic: "orders", Partitions: []int32{0}}}
		got, err := n.ask(ctx, &kmsg.DescribeShareGroupOffsetsRequest{
			Groups: []kmsg.DescribeShareGroupOffsetsRequestGroup{{GroupID: "workers"}, {GroupID: "nobody", Topics: named}},
		}, 1)
		if err != nil {
			t.Fatal(err)
		}
		unknown := got.(*kmsg.DescribeShareGroupOffsetsResponse).Groups
		if unknown[0].ErrorCode != 0 || len(unknown[0].Topics) != 0 || unknown[1].ErrorCode != 0 ||
			unknown[1].Topics[0].Partitions[0].StartOffset != -1 {
			t.Errorf("got %+v for unknown groups, want neither errors nor offsets", unknown)
		}
	})
}
