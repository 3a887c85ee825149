package produce

import (
	"bytes"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// mirrorRequest builds a request that names partition 0 of a topic once for each batch.
func mirrorRequest(topic string, batches ...batch.Batch) *protocol.Request {
	r := requestFor(topic, 0)
	t := &r.Body.(*kmsg.ProduceRequest).Topics[0]
	for _, b := range batches {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Records = bytes.Clone(b)
		t.Partitions = append(t.Partitions, p)
	}
	return r
}

// Writing batches with target offsets requires CLUSTER_ACTION. WRITE on the topic is not enough.
func TestTargetOffsetsNeedClusterAction(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 1, nil)
	b.Env.Settings.Access.Enforced = true
	b.Allow(acl.Write, acl.Topic("orders"))
	hole := batch.Filler(0, 6, 0)
	hole.SetPlace(0)
	somebody := request.Client{Principal: "User:ann", Host: "192.0.2.1"}
	gather, proposals := Begin(b.Env, somebody, mirrorRequest("orders", hole))
	got := gather.Response().Topics[0].Partitions[0]
	if len(proposals) != 0 || protocol.Code(got.ErrorCode) != protocol.ClusterAuthorizationFailed {
		t.Fatalf("got %d proposals and %v, want a refusal", len(proposals), protocol.Code(got.ErrorCode))
	}
	b.Allow(acl.ClusterAction, acl.Cluster)
	if gather, proposals = Begin(b.Env, somebody, mirrorRequest("orders", hole)); len(proposals) != 1 {
		t.Fatalf("got %+v, want one proposal", gather.Response().Topics[0])
	}
}

// A copy keeps its times and its codec whatever the topic says, and all batches of one partition are proposed in
// their order.
func TestMirroredBatchesAreProposedUnchanged(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 1, map[string]string{
		kafkaconfig.CompressionType: "zstd", "message.timestamp.type": "LogAppendTime", "cleanup.policy": "compact",
	})
	first := batch.Build(batch.Options{Codec: batch.Gzip}, batch.Record{Timestamp: 1000}, batch.Record{Timestamp: 900})
	second := batch.Build(batch.Options{AppendTime: true, BaseOffset: 2}, batch.Record{Timestamp: time.Now().UnixMilli()})
	hole := batch.Filler(3, 100, 0)
	for _, one := range []batch.Batch{first, second, hole} {
		one.SetPlace(one.BaseOffset())
	}
	gather, proposals := Begin(b.Env, request.Client{}, mirrorRequest("orders", first, second, hole))
	if len(proposals) != 3 || gather.Open() != 3 {
		t.Fatalf("got %d proposals: %+v", len(proposals), gather.Response().Topics[0])
	}
	for i, want := range []batch.Batch{first, second, hole} {
		if !bytes.Equal(proposals[i].Append.Batch, want) {
			t.Errorf("batch %d: got %x, want %x", i, proposals[i].Append.Batch, want)
		}
	}
}
