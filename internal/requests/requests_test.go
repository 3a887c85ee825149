package requests

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestConsecutivePartitionsShareTheEntryOfTheirTopic(t *testing.T) {
	list, fetch := ListOffsets(ReadCommitted), kmsg.NewPtrFetchRequest()
	commit, shares := kmsg.NewPtrOffsetCommitRequest(), kmsg.NewPtrAlterShareGroupOffsetsRequest()
	for index, name := range []string{"a", "a", "b", "a"} {
		partition := int32(index)
		AddListed(list, name, partition, LogStart)
		AddFetched(fetch, Topic{ID: [16]byte{name[0]}}, partition, 7, 100)
		AddCommit(commit, Topic{Name: name}, partition, 7, nil)
		addShareStart(shares, name, partition, 7)
	}
	topics := fmt.Sprint(len(list.Topics), len(fetch.Topics), len(commit.Topics), len(shares.Topics))
	if topics != "3 3 3 3" {
		t.Fatalf("got %s entries of topics, want 3 in each request", topics)
	}
	// A zero in the place of these defaults would make a request that of a replica, or name a leader epoch.
	if p := list.Topics[0].Partitions[1]; list.ReplicaID != -1 || list.IsolationLevel != 1 || p.Partition != 1 ||
		p.Timestamp != -2 || p.CurrentLeaderEpoch != -1 {
		t.Errorf("got %+v", list)
	}
	if p := fetch.Topics[0].Partitions[1]; p.Partition != 1 || p.FetchOffset != 7 || p.PartitionMaxBytes != 100 ||
		p.CurrentLeaderEpoch != -1 || p.LastFetchedEpoch != -1 {
		t.Errorf("got %+v", p)
	}
	if p := commit.Topics[0].Partitions[1]; p.Partition != 1 || p.Offset != 7 || p.LeaderEpoch != -1 {
		t.Errorf("got %+v", p)
	}
	if p := shares.Topics[0].Partitions[1]; p.Partition != 1 || p.StartOffset != 7 {
		t.Errorf("got %+v", p)
	}
}

func TestListedYieldsPartitionsInOrderUntilTheLoopEnds(t *testing.T) {
	type partitions = []kmsg.ListOffsetsResponseTopicPartition
	response := &kmsg.ListOffsetsResponse{Topics: []kmsg.ListOffsetsResponseTopic{
		{Topic: "a", Partitions: partitions{{Offset: 1}, {Offset: 2}}},
		{Topic: "b", Partitions: partitions{{Offset: 3}, {Offset: 4}}},
	}}
	got := ""
	for topic, p := range Listed(response) {
		if got += fmt.Sprint(topic, p.Offset); p.Offset == 3 {
			break
		}
	}
	if got != "a1a2b3" {
		t.Errorf("got %s, want a1a2b3", got)
	}
}
