package mirror

import (
	"math"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/protocol/batch"
)

// sendFirst sends the first batch of a producer with the id 0, and returns its offset or the error.
func (c *cluster) sendFirst(values ...string) any {
	var records []batch.Record
	for _, value := range values {
		records = append(records, batch.Record{Timestamp: time.Now().UnixMilli(), Value: []byte(value)})
	}
	sent := batch.Build(batch.Options{Producer: &batch.Producer{}}, records...)
	client := c.client(kgo.MaxVersions(kversion.V3_0_0()))
	defer client.Close()
	response, err := client.Broker(1).Request(c.ctx, &kmsg.ProduceRequest{
		Acks: -1, TimeoutMillis: 5000, Topics: []kmsg.ProduceRequestTopic{
			{Topic: "orders", Partitions: []kmsg.ProduceRequestTopicPartition{{Records: sent}}},
		},
	})
	c.must(err)
	answer := response.(*kmsg.ProduceResponse).Topics[0].Partitions[0]
	if answer.ErrorCode != 0 {
		return kerr.ErrorForCode(answer.ErrorCode)
	}
	return answer.BaseOffset
}

func TestWithAppendTimesACopyTellsProducersWithOneIDApartByTheirRecords(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1, "message.timestamp.type=LogAppendTime", "compression.type=gzip")
		a.write("orders", "a")
		b.follow(a)
		b.mirror("promote m --yes")
		w.must(same(b.sendFirst("east"), "1"))
		for range 2 {
			time.Sleep(time.Second)
			w.must(same(b.sendFirst("east"), "1"))
			w.must(mentions(b.sendFirst("west"), "OUT_OF_ORDER_SEQUENCE_NUMBER"))
			b.restart()
			b.expect("orders", "0:a 1:east")
		}
	})
}

func TestWithAppendTimesARetryIsComparedWithWhatIsLeftOfItsOriginal(t *testing.T) {
	run(t, func(w *world) {
		a, b := w.start("a", 1), w.start("b", 1)
		a.create("orders", 1, "message.timestamp.type=LogAppendTime")
		a.write("orders", "a")
		b.follow(a)
		b.mirror("promote m --yes")
		w.must(same(b.sendFirst("x", "y", "z"), "1"))
		b.trim("orders", 2)
		w.must(same(b.sendFirst("x", "y", "z"), "1"))
		w.must(mentions(b.sendFirst("x", "y", "other"), "OUT_OF_ORDER_SEQUENCE_NUMBER"))
		b.trim("orders", 4)
		w.must(same(b.sendFirst("x", "y", "z"), "1"))
		b.write("orders", "later")
		w.must(same(b.sendFirst("x", "y", "z"), "1"))
		b.expect("orders", "4:later")
	})
}

func TestTheStatusNamesACopyWhoseEpochsCannotRise(t *testing.T) {
	run(t, func(w *world) {
		c := w.start("a", 1)
		c.create("young", 1, kafkaconfig.CopyOf+"="+kafkaconfig.Original{Epoch: 1 << 30}.String())
		c.create("old", 1, kafkaconfig.CopyOf+"="+kafkaconfig.Original{Epoch: math.MaxInt32 - 1<<24}.String())
		w.eventually(func() error {
			status, err := c.node().Status(w.ctx)
			w.must(err)
			return mentions(status.Warnings, "the leader epochs of old have reached their limit")
		})
	})
}
