package handover

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/protocol"
)

func TestOffsetFetchOfLibrdkafkaFindsTheCoordinator(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t)
		fetch := &kmsg.OffsetFetchRequest{Version: 7, Group: "g", RequireStable: true,
			Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: []int32{0}}}}
		check := func(c client, request kmsg.Request, offset int64, code protocol.Code) {
			t.Helper()
			r, _ := c.ask(request).(*kmsg.OffsetFetchResponse)
			if r == nil || len(r.Topics) != 1 || r.Topics[0].Partitions[0].Offset != offset ||
				r.Topics[0].Partitions[0].ErrorCode != int16(code) {
				t.Fatalf("got %+v, want offset %d and %v", r, offset, code)
			}
		}
		p, c := b.producer("payments"), b.dialAs(2, "librdkafka")
		b.dial(1).expect(protocol.None, p.addOffsets)
		c.expect(protocol.None, p.offsets)
		b.move(image.OffsetsTopic, 3)
		check(c, fetch, -1, protocol.UnstableOffsetCommit)
		b.dial(1).expect(protocol.None, p.commit)
		check(c, fetch, 7, protocol.None)
		check(b.dialAs(1, "confluent-kafka-python"), &kmsg.OffsetFetchRequest{Version: 7, Group: "g"}, 7, protocol.None)
		for _, software := range []string{"apache-kafka-java", "kgo", "sarama", ""} {
			b.dialAs(2, software).expect(protocol.NotCoordinator, fetch)
		}
		b.Kill(3)
		check(c, fetch, 7, protocol.None)
		b.Kill(1)
		time.Sleep(10 * time.Second)
		c.expect(closed, fetch)
	})
}

func TestLibrdkafkaIsDisconnectedIfItsOffsetsDoNotArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := start(t)
		stuck, slow, done, java := b.dialAs(1, "librdkafka"), b.dialAs(1, "librdkafka"), b.dialAs(1, "librdkafka"), b.dial(1)
		p := b.producer("slow")
		slow.expect(protocol.None, p.addOffsets)
		b.dial(2).expect(protocol.None, p.offsets)
		p = b.producer("done")
		done.expect(protocol.None, p.addOffsets, p.abort)
		java.expect(protocol.None, b.producer("java").addOffsets)
		stuck.expect(protocol.None, b.producer("stuck").addOffsets)
		b.Kill(2)
		time.Sleep(10 * time.Second)
		stuck.expect(closed, &kmsg.ApiVersionsRequest{})
		for _, c := range []client{slow, done, java} {
			c.expect(protocol.None, &kmsg.ApiVersionsRequest{})
		}
	})
}
