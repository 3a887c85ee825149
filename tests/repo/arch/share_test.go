package arch

import (
	"context"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// worksForAGroup asks the leader of a partition for records as a member of a share group does.
func worksForAGroup(ctx context.Context, t *testing.T, client *kgo.Client, topic string) {
	t.Helper()
	ask := kmsg.NewPtrMetadataRequest()
	ask.Topics = append(ask.Topics, kmsg.MetadataRequestTopic{Topic: &topic})
	known, err := ask.RequestWith(ctx, client)
	if err != nil || len(known.Topics) != 1 || len(known.Topics[0].Partitions) == 0 {
		t.Fatalf("got %+v, %v for a topic", known, err)
	}
	fetch := kmsg.NewPtrShareFetchRequest()
	fetch.GroupID, fetch.MemberID, fetch.MaxRecords = kmsg.StringPtr("workers"), kmsg.StringPtr("worker"), 1
	fetch.Topics = append(fetch.Topics, kmsg.ShareFetchRequestTopic{
		TopicID: known.Topics[0].TopicID, Partitions: make([]kmsg.ShareFetchRequestTopicPartition, 1),
	})
	if _, err := client.Broker(int(known.Topics[0].Partitions[0].Leader)).RetriableRequest(ctx, fetch); err != nil {
		t.Fatalf("fetch for a share group: %v", err)
	}
}
