//test:race

package produce

import (
	"bytes"
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/metadatapb"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/vfs"
)

// requestFor builds a produce request for partitions 0 to n-1 of a topic.
func requestFor(topic string, n int32) *protocol.Request {
	body := kmsg.NewPtrProduceRequest()
	body.Version, body.Acks, body.TimeoutMillis = 9, -1, 1000
	t := kmsg.NewProduceRequestTopic()
	t.Topic = topic
	for index := range n {
		p := kmsg.NewProduceRequestTopicPartition()
		p.Partition = index
		p.Records = batch.Build(batch.Options{}, batch.Record{Timestamp: time.Now().UnixMilli(), Key: []byte("k")})
		t.Partitions = append(t.Partitions, p)
	}
	body.Topics = append(body.Topics, t)
	return &protocol.Request{Header: protocol.Header{Version: 9}, Body: body}
}

func TestEveryPartitionIsAnsweredOnce(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 3, nil)
	gather, proposals := Begin(b.Env, request.Client{}, requestFor("orders", 4))
	if gather.Open() != 3 || len(proposals) != 3 || !gather.Failed() {
		t.Fatalf("%d are open, %d proposed, failed is %v", gather.Open(), len(proposals), gather.Failed())
	}
	for i, p := range proposals {
		if p.Token != uint64(i) || p.Replica != b.Replica("orders", int32(i)) {
			t.Fatalf("proposal %d: %+v", i, p)
		}
	}
	answer := group.Proposed{Token: 1, Result: partition.Appended{BaseOffset: 7, AppendTime: -1, LogStart: 2}}
	gather.Answer(answer)
	gather.Answer(group.Proposed{Token: 1, Err: group.ErrBusy})
	gather.Answer(group.Proposed{Token: 99})
	if gather.Open() != 2 {
		t.Fatalf("%d are open after one answer", gather.Open())
	}
	gather.Expire()
	gather.Expire()
	gather.Answer(group.Proposed{Token: 0, Result: partition.Appended{}})
	got := gather.Response().Topics[0].Partitions
	for i, want := range []protocol.Code{
		protocol.RequestTimedOut, protocol.None, protocol.RequestTimedOut, protocol.UnknownTopicOrPartition,
	} {
		if protocol.Code(got[i].ErrorCode) != want {
			t.Errorf("partition %d: %v, want %v", i, protocol.Code(got[i].ErrorCode), want)
		}
	}
	if got[1].BaseOffset != 7 || got[1].LogStartOffset != 2 || gather.Open() != 0 {
		t.Fatalf("got %+v with %d open", got[1], gather.Open())
	}
}

// The replicas of a deleted topic stay open until the replica manager has seen the deletion.
func TestADeletedTopicTakesNoRecordWhileItsReplicasAreOpen(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 1, nil)
	id, sameName := requesttest.TopicID("orders"), requesttest.TopicID("other")
	deleted, _ := b.Env.Image().Apply(&metadatapb.Command{
		Kind: &metadatapb.Command_DeleteTopic{DeleteTopic: &metadatapb.DeleteTopic{Id: id[:]}},
	})
	createdAgain, _ := deleted.Apply(&metadatapb.Command{Kind: &metadatapb.Command_CreateTopic{
		CreateTopic: &metadatapb.CreateTopic{
			Name: "orders", Id: sameName[:], Partitions: []*metadatapb.Assignment{{Brokers: []int32{requesttest.NodeID}}},
		},
	}})
	for _, test := range []struct {
		current *image.Image
		version int16
		want    protocol.Code
	}{
		{deleted, 9, protocol.UnknownTopicOrPartition}, {deleted, firstTopicIDs, protocol.UnknownTopicID},
		{createdAgain, 9, protocol.NotLeaderOrFollower}, {createdAgain, firstTopicIDs, protocol.UnknownTopicID},
	} {
		env, r := *b.Env, requestFor("orders", 1)
		env.Image = func() *image.Image { return test.current }
		body := r.Body.(*kmsg.ProduceRequest)
		if body.Version = test.version; test.version >= firstTopicIDs {
			body.Topics[0].Topic, body.Topics[0].TopicID = "", id
		}
		gather, proposals := Begin(&env, request.Client{}, r)
		got := protocol.Code(gather.Response().Topics[0].Partitions[0].ErrorCode)
		if len(proposals) != 0 || got != test.want {
			t.Errorf("version %d: got %d proposals and %v, want none and %v", test.version, len(proposals), got, test.want)
		}
	}
}

// An append that needs more replicas than the quorum is acknowledged after one follow-up request.
func TestMinISRIsAwaitedOnce(t *testing.T) {
	b := requesttest.New(t, vfs.NewMem())
	b.CreateTopic("orders", 2, nil)
	gather, _ := Begin(b.Env, request.Client{}, requestFor("orders", 2))
	for token := range gather.expected {
		gather.expected[token].minISR = 3
		next := gather.Answer(group.Proposed{Token: uint64(token), Result: partition.Appended{BaseOffset: 7}})
		if next == nil || next.Request.MinISR != 3 || next.Core != b.Replica("orders", int32(token)).Core {
			t.Fatalf("got the question %+v, want one for 3 replicas to the partition", next)
		}
	}
	if gather.Open() != 2 {
		t.Fatalf("%d are open, want both to wait for replicas", gather.Open())
	}
	if next := gather.Answer(group.Proposed{Token: 0}); next != nil {
		t.Fatalf("got another question, %+v", next)
	}
	gather.Answer(group.Proposed{Token: 1, Err: group.ErrNotEnoughReplicas})
	got := gather.Response().Topics[0].Partitions
	if got[0].ErrorCode != 0 || got[0].BaseOffset != 7 || gather.Open() != 0 ||
		protocol.Code(got[1].ErrorCode) != protocol.NotEnoughReplicasAfterAppend {
		t.Fatalf("got %+v with %d open", got, gather.Open())
	}
}

// TestTheTimeoutOfTheClientCounts only with acks=all, as in Kafka, and there also if it is a long one.
func TestTheTimeoutOfTheClientCounts(t *testing.T) {
	r := requestFor("orders", 1)
	body := r.Body.(*kmsg.ProduceRequest)
	const usual = 10 * time.Second
	for _, test := range []struct {
		acks   int16
		millis int32
		want   time.Duration
	}{
		{-1, 1500, 1500 * time.Millisecond}, {-1, 60_000, time.Minute},
		{-1, math.MaxInt32, math.MaxInt32 * time.Millisecond}, {-1, 0, usual}, {-1, -5, usual},
		{1, 0, usual}, {1, 60_000, usual}, {0, 1, usual},
	} {
		body.Acks, body.TimeoutMillis = test.acks, test.millis
		if got := Timeout(r, usual); got != test.want {
			t.Errorf("acks %d, %d ms: got %v, want %v", test.acks, test.millis, got, test.want)
		}
	}
}

func TestTimestampLimitsStayWithinInt64(t *testing.T) {
	now := time.Now().UnixMilli()
	if minus(now, math.MaxInt64) != math.MinInt64 || minus(now, 10) != now-10 {
		t.Error("earliest overflows")
	}
	if plus(now, math.MaxInt64) != math.MaxInt64 || plus(now, 10) != now+10 {
		t.Error("latest overflows")
	}
}

func BenchmarkBegin(b *testing.B) {
	broker := requesttest.New(b, vfs.NewMem())
	broker.CreateTopic("orders", 1, nil)
	r := requestFor("orders", 1)
	b.ReportAllocs()
	for b.Loop() {
		Begin(broker.Env, request.Client{}, r)
	}
}

func TestABatchThatGrowsInAnotherCodecIsRefused(t *testing.T) {
	config := &partition.Config{MaxMessageBytes: 1 << 20}
	small := batch.Build(batch.Options{Codec: batch.Zstd}, batch.Record{Value: make([]byte, 30<<20)})
	for codec, want := range map[batch.Codec]protocol.Code{
		batch.Gzip: protocol.None, batch.Snappy: protocol.MessageTooLarge, batch.NoCompression: protocol.MessageTooLarge,
	} {
		if _, err := recompress(small, codec, config); protocol.CodeOf(err) != want {
			t.Errorf("%s: got %v, want %v", codec, err, want)
		}
	}
}

// TestTheLevelOfATopicsCodecHasEffect: what comes in another codec is compressed anew as the topic says.
func TestTheLevelOfATopicsCodecHasEffect(t *testing.T) {
	var text []byte
	for i := range 5000 {
		text = fmt.Appendf(text, `{"id":%d,"name":"order %d"} `, i*i*7919, i%977)
	}
	sent := batch.Build(batch.Options{}, batch.Record{Value: text})
	for codec, levels := range map[string][2]string{"gzip": {"1", "9"}, "lz4": {"9", "17"}, "zstd": {"1", "22"}} {
		var sizes [2]int
		for i, level := range levels {
			layers := kafkaconfig.Layers{Topic: map[string]string{
				kafkaconfig.CompressionType: codec, "compression." + codec + ".level": level,
			}}
			taken, err := check(bytes.Clone(sent), partition.ConfigOf(layers), 9, 0, nil)
			if err != nil {
				t.Fatal(err)
			}
			sizes[i] = len(taken.Batch)
		}
		if sizes[1] == sizes[0] {
			t.Errorf("%s: got %d bytes at levels %v, want a difference", codec, sizes, levels)
		}
	}
}
