package commands

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// work makes a member of a share group that has partitions of a topic, and returns how it leaves.
func work(t testing.TB, group, topic string) (leave func()) {
	t.Helper()
	client, r := clientOf(t), kmsg.NewPtrShareGroupHeartbeatRequest()
	r.GroupID, r.MemberID, r.SubscribedTopicNames = group, "worker", []string{topic}
	beat := func() *kmsg.ShareGroupHeartbeatResponse {
		t.Helper()
		response, err := r.RequestWith(bounded(t), client)
		if err != nil {
			t.Fatal(err)
		}
		return response
	}
	eventually(t, "the member to get partitions", func() bool {
		response := beat()
		r.MemberEpoch = response.MemberEpoch
		return response.Assignment != nil && len(response.Assignment.TopicPartitions) > 0
	})
	return func() {
		t.Helper()
		if r.MemberEpoch = -1; beat().ErrorCode != 0 {
			t.Fatal("the member cannot leave")
		}
	}
}

// TestShareGroupsAreShownMovedAndDeleted: with the same commands as other groups, and not while they have members.
func TestShareGroupsAreShownMovedAndDeleted(t *testing.T) {
	t.Parallel()
	makeTopic(t, "shared", 2, 10, time.Now().Add(-time.Hour))
	leave := work(t, "workers", "shared")
	list := chronik(t, "group", "list", "workers").succeeds(t)
	if !strings.Contains(list, "workers  share  Stable        1       1") {
		t.Errorf("got\n%s", list)
	}
	for _, change := range [][]string{{"seek", "workers", "--to", "3", "--yes"}, {"delete", "workers", "--yes"}} {
		chronik(t, append([]string{"group"}, change...)...).fails(t, 1, "has 1 member", "when they have stopped")
	}
	leave()
	chronik(t, "group", "seek", "workers", "--to", "3", "--yes").succeeds(t)
	var groups []groupShown
	chronik(t, "group", "show", "workers", "--json").decodes(t, &groups)
	if len(groups) != 1 || groups[0].Type != "share" || groups[0].State != "Empty" || len(groups[0].Partitions) != 2 {
		t.Fatalf("got %+v, want an empty share group with two partitions", groups)
	}
	for _, one := range groups[0].Partitions {
		if one.Position == nil || *one.Position != 3 || one.Lag == nil || *one.Lag != 7 {
			t.Errorf("got %+v, want position 3 with 7 records before it", one)
		}
	}
	chronik(t, "group", "delete-offsets", "workers", "--topic", "shared:0", "--yes").fails(t, 2, "only together")
	chronik(t, "group", "delete-offsets", "workers", "--topic", "shared", "--yes").succeeds(t)
	chronik(t, "group", "delete-offsets", "workers", "--topic", "shared", "--yes").fails(t, 1, "no such offsets")
	chronik(t, "group", "delete", "workers", "--yes").succeeds(t)
	if left := chronik(t, "group", "list").succeeds(t); strings.Contains(left, "workers") {
		t.Errorf("got\n%s", left)
	}
}
