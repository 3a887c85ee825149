package requests

import (
	"reflect"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestEachFormOfAResponseYieldsItsGroupsAndTheirErrors(t *testing.T) {
	metadata := new("note")
	committed := GroupOffset{Topic{Name: "t"}, 1, 7, 3, metadata, 88, "", ""}
	old := kmsg.OffsetFetchResponseTopicPartition{
		Partition: 1, Offset: 7, LeaderEpoch: 3, Metadata: metadata, ErrorCode: 88,
	}
	batched := []kmsg.OffsetFetchResponseGroupTopic{{
		Topic:      "t",
		Partitions: []kmsg.OffsetFetchResponseGroupTopicPartition{kmsg.OffsetFetchResponseGroupTopicPartition(old)},
	}}
	shared := []kmsg.DescribeShareGroupOffsetsResponseGroupTopic{{
		Topic: "t", TopicID: [16]byte{9},
		Partitions: []kmsg.DescribeShareGroupOffsetsResponseGroupTopicPartition{
			{Partition: 1, StartOffset: 7, LeaderEpoch: 3, ErrorCode: 6},
		},
	}}
	for _, c := range []struct {
		response kmsg.Response
		want     []GroupOffsets
	}{
		{nil, nil},
		{&kmsg.OffsetFetchResponse{Version: 7, ErrorCode: 14, Topics: []kmsg.OffsetFetchResponseTopic{
			{Topic: "t", Partitions: []kmsg.OffsetFetchResponseTopicPartition{old}},
		}}, []GroupOffsets{{"asked", 14, []GroupOffset{committed}}}},
		{&kmsg.OffsetFetchResponse{Version: 8, Groups: []kmsg.OffsetFetchResponseGroup{
			{Group: "a", ErrorCode: 16}, {Group: "b", Topics: batched},
		}}, []GroupOffsets{{"a", 16, nil}, {"b", 0, []GroupOffset{committed}}}},
		{&kmsg.DescribeShareGroupOffsetsResponse{Groups: []kmsg.DescribeShareGroupOffsetsResponseGroup{
			{GroupID: "s", Topics: shared},
		}}, []GroupOffsets{{"s", 0, []GroupOffset{{Topic{"t", [16]byte{9}}, 1, 7, -1, nil, 6, "", ""}}}}},
	} {
		if got := FetchedOffsets(c.response, "asked"); !reflect.DeepEqual(got, c.want) {
			t.Errorf("got %+v, want %+v", got, c.want)
		}
	}
}

// A zero in the place of these epochs would make the requests those of a member.
func TestRequestsForOffsetsNameNoMember(t *testing.T) {
	fetch := FetchOffsets(false, true, "a", "b").(*kmsg.OffsetFetchRequest)
	if g := fetch.Groups[1]; !fetch.RequireStable || g.Group != "b" || g.MemberEpoch != -1 || g.Topics != nil {
		t.Errorf("got %+v", fetch)
	}
	commit := CommitOffsets("a", false, []GroupOffset{{Offset: 7, LeaderEpoch: 3}}).(*kmsg.OffsetCommitRequest)
	if p := commit.Topics[0].Partitions[0]; commit.Generation != -1 || p.Offset != 7 || p.LeaderEpoch != 3 {
		t.Errorf("got %+v", commit)
	}
}
