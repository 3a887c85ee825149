package costs

import (
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// wideProducer returns a function that writes a batch to each of the partitions, in one request.
func (n *countedNode) wideProducer(partitions int32, valueSize int) (produce func()) {
	c, request := n.connect(), &kmsg.ProduceRequest{Version: 11, Acks: -1, TimeoutMillis: 60_000}
	request.Topics = []kmsg.ProduceRequestTopic{{Topic: topic}}
	records := batch.Build(batch.Options{}, batch.Record{Timestamp: time.Now().UnixMilli(), Value: make([]byte, valueSize)})
	for number := range partitions {
		request.Topics[0].Partitions = append(request.Topics[0].Partitions,
			kmsg.ProduceRequestTopicPartition{Partition: number, Records: records})
	}
	return func() {
		for _, p := range c.ask(request).(*kmsg.ProduceResponse).Topics[0].Partitions {
			must(n.t, kerr.ErrorForCode(p.ErrorCode))
		}
	}
}

// evictWAL drops the files of the WAL from the page cache, or skips the test if that has no effect.
func (n *countedNode) evictWAL() {
	names, err := filepath.Glob(filepath.Join(n.Config.DataDir, "wal", "*.wal"))
	must(n.t, err)
	for _, name := range names {
		file, err := vfs.OS().Open(name)
		must(n.t, err)
		defer file.Close()
		if vfs.EvictRange(file, 0, 1<<30); vfs.Cached(file, 100_000) {
			n.t.Skip("the temporary directory has no page cache that can be emptied")
		}
	}
}

func TestAPartitionIsSortedOnlyAfterItWasReadFromTheDiskAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const partitions, batches, batchSize = 20, 100, 15 << 10
		n := startNode(t, partitions, func(n *testcluster.Node) { n.UseDirectory(t.TempDir()) }) // onDisk hides the cache.
		produce := n.wideProducer(partitions, batchSize)
		for range batches {
			produce()
		}
		time.Sleep(time.Hour)
		n.evictWAL()
		if sorted := n.metric("chronik_sorted_bytes_total"); sorted > 0 {
			t.Errorf("%v bytes are sorted without a reader", sorted)
		}
		consumer := n.reader(1)
		for left := batches; left > 0; left -= consumer.endFetch() {
			consumer.beginFetch()
		}
		time.Sleep(time.Minute)
		if share := n.metric("chronik_sorted_bytes_total") / (batches * batchSize); share < 0.5 || share > 1.1 {
			t.Errorf("got %.2f times the partition sorted", share)
		}
	})
}
