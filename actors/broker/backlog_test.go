package broker

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/memnet"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
)

func TestAGrowingBacklogIsAProblemUntilItShrinks(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 400 MiB")
	}
	synctest.Test(t, func(t *testing.T) {
		n := startNodeOn(t, memoryDisk(), memnet.New(), func(o *Options) {
			c := &o.Config
			c.Log.CompactionRate, c.Storage.CheckpointBytes = 1<<10, 8<<20
			c.Log.RetentionCheckInterval, c.Transactions.AbortCheckInterval = time.Minute, time.Minute
			o.Topics = []TopicSpec{{Name: "prices", Partitions: 1, Configs: []string{"cleanup.policy=compact", "segment.bytes=4194304"}}}
		})
		defer n.stop()
		producer := n.newClient(kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0))
		defer producer.Close()
		listed := func() bool {
			return slices.ContainsFunc(n.status(t.Context()).Problems, func(text string) bool {
				return strings.Contains(text, "growing backlog of compaction") && strings.Contains(text, kafka.CleanerRate)
			})
		}
		value := make([]byte, 900<<10)
		for minute := 0; !listed(); minute++ {
			if minute == 35 {
				t.Fatalf("got the problems %q", n.status(t.Context()).Problems)
			}
			for range 17 {
				record := &kgo.Record{Topic: "prices", Key: []byte("key"), Value: value}
				if err := producer.ProduceSync(t.Context(), record).FirstErr(); err != nil {
					t.Fatal(err)
				}
			}
			time.Sleep(time.Minute)
		}
		raise := kmsg.NewPtrIncrementalAlterConfigsRequest()
		raise.Resources = []kmsg.IncrementalAlterConfigsRequestResource{{
			ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: "1",
			Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: kafka.CleanerRate, Value: new("1e9")}},
		}}
		requestOf(t, n.running, raise, func(r *kmsg.IncrementalAlterConfigsResponse) int16 { return r.Resources[0].ErrorCode })
		if time.Sleep(time.Minute); listed() {
			t.Error("the problem stays although compaction has caught up")
		}
	})
}
