package costs

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// storedBytes fills several WAL files.
const storedBytes = 16 << 20

func sortedBytes(batchSize int) measurement {
	return func(t *testing.T) float64 {
		n := startNode(t, 1, func(n *testcluster.Node) { n.Config.Storage.EraseAfter = 30 * time.Minute })
		produce := n.producer(batchSize)
		for range storedBytes / batchSize {
			produce()
			synctest.Wait()
		}
		time.Sleep(2 * n.Config.Storage.EraseAfter) // That is the longest timer.
		return n.metric("chronik_sorted_bytes_total") / storedBytes
	}
}

// readBytes counts what a consumer that catches up makes the node read into its memory.
func readBytes(batchSize int) measurement {
	return func(t *testing.T) float64 {
		const fetchedBytes = 2 << 20 // They stay in the active WAL file, whenever checkpoints are taken.
		n := startNode(t, 1, onDisk(t), (*testcluster.Node).UseLoopback)
		produce := n.producer(batchSize)
		for range fetchedBytes / batchSize {
			produce()
		}
		catchUp := func() float64 {
			before, consumer := n.readBytes.Load(), n.reader(1)
			for left := fetchedBytes / batchSize; left > 0; left -= consumer.endFetch() {
				consumer.beginFetch()
			}
			return float64(n.readBytes.Load()-before) / fetchedBytes
		}
		return min(catchUp(), catchUp(), catchUp())
	}
}

func recordSyncs(t *testing.T) float64 {
	n := startNode(t, 1)
	return increase(&n.syncs, n.producer(smallValue))
}

// requestSyncs counts the fsyncs for a request with a batch for each of 50 partitions.
func requestSyncs(t *testing.T) float64 {
	n := startNode(t, 50)
	return increase(&n.syncs, n.wideProducer(50, smallValue))
}

func transactionSyncs(t *testing.T) float64 {
	n := startNode(t, 1)
	client := n.Cluster.Client(t, kgo.TransactionalID("billing"), kgo.DefaultProduceTopic(topic), kgo.ProducerLinger(0))
	return increase(&n.syncs, func() {
		must(t, client.BeginTransaction())
		must(t, client.ProduceSync(t.Context(), kgo.StringRecord("paid")).FirstErr())
		must(t, client.EndTransaction(t.Context(), kgo.TryCommit))
	})
}

// walFileSyncs counts the fsyncs that filling a WAL file takes beyond the one of each batch.
func walFileSyncs(t *testing.T) float64 {
	const batches = 8
	n := startNode(t, 1)
	produce := n.producer(int(n.Config.Storage.WALFileBytes)/batches - 16<<10)
	return increase(&n.syncs, func() {
		for range batches {
			produce()
			synctest.Wait()
		}
	}) - batches
}
