package rights

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

func creatingTopic(topic string) kmsg.Request {
	return &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: 10_000, Topics: []kmsg.CreateTopicsRequestTopic{
		{Topic: topic, NumPartitions: 1, ReplicationFactor: 1}}}
}

// changingTopic returns a request for each way to change a topic that exists.
func changingTopic(topic string) []kmsg.Request {
	return []kmsg.Request{
		&kmsg.ProduceRequest{Version: 9, Acks: 1, Topics: []kmsg.ProduceRequestTopic{
			{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Records: records(batch.Options{})}}}}},
		&kmsg.AddPartitionsToTxnRequest{Version: 3, TransactionalID: "id",
			Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: topic, Partitions: []int32{0}}}},
		&kmsg.DeleteRecordsRequest{Version: 2, Topics: []kmsg.DeleteRecordsRequestTopic{
			{Topic: topic, Partitions: make([]kmsg.DeleteRecordsRequestTopicPartition, 1)}}},
		&kmsg.AlterConfigsRequest{Version: 2, Resources: []kmsg.AlterConfigsRequestResource{
			{ResourceType: topicConfig, ResourceName: topic}}},
		&kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{
			{ResourceType: topicConfig, ResourceName: topic}}},
		&kmsg.CreatePartitionsRequest{Version: 3, Topics: []kmsg.CreatePartitionsRequestTopic{
			{Topic: topic, Count: 99}}},
		&kmsg.DeleteTopicsRequest{Version: 5, TopicNames: []string{topic}},
	}
}

func TestRightsOnAllTopicsChangeNoTrustedTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, prefix := startNode(t), allowOn(acl.Topic("_"), kmsg.ACLOperationAll)
		prefix.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
		n.ruleFor(clientPrincipal, prefix, allowOn(acl.Topic("*"), kmsg.ACLOperationAll),
			allowOn(acl.TransactionalID("*"), acl.Write),
			allowOn(acl.Cluster, acl.Create), allowOn(acl.Cluster, acl.Delete))
		for _, system := range systemtopics.All {
			topic := system.Name
			expect := func(want protocol.Code, requests ...kmsg.Request) {
				for _, r := range requests {
					if got := codes(n.ask(r)); got != want.String() {
						t.Errorf("%s of %s: got %q, want %s", kmsg.NameForKey(r.Key()), topic, got, want)
					}
				}
			}
			colliding := strings.Replace(topic, "_", ".", 1)
			expect(protocol.TopicAuthorizationFailed, creatingTopic(topic), creatingTopic(colliding))
			n.ask(&kmsg.MetadataRequest{Version: 12, AllowAutoTopicCreation: true, Topics: topicsOf(topic, colliding)})
			if got := codes(n.administer(creatingTopic(topic))); got != "" {
				t.Fatalf("the administrator cannot create %s after the client's attempts: %s", topic, got)
			}
			synctest.Wait()
			expect(protocol.TopicAuthorizationFailed, changingTopic(topic)...)
		}
	})
}
