package costs

import (
	"math"
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/protocol/batch"
)

const smallValue = 100

// deliver produces one record while the readers wait for it.
func deliver(produce func(), readers ...reader) {
	for _, r := range readers {
		r.beginFetch()
		synctest.Wait()
	}
	produce()
	for _, r := range readers {
		r.endFetch()
	}
	synctest.Wait()
}

func produceMessages(t *testing.T) float64 {
	n := startNode(t, 1)
	return increase(&n.messages, n.producer(smallValue))
}

func readerMessages(t *testing.T) float64 {
	n := startNode(t, 1)
	produce, readers := n.producer(smallValue), []reader{n.reader(1), n.reader(1), n.reader(1), n.reader(1)}
	withReaders := increase(&n.messages, func() { deliver(produce, readers...) })
	return (withReaders - increase(&n.messages, produce)) / float64(len(readers))
}

// allocatedBy returns the bytes that the process allocates for an operation.
func allocatedBy(operation func()) float64 {
	const rounds = 20
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // A collection would empty the pools.
	return median(func() int64 {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range rounds {
			operation()
		}
		runtime.ReadMemStats(&after)
		return int64(after.TotalAlloc-before.TotalAlloc) / rounds
	})
}

func allocatedBytes(partitions int32) measurement {
	return func(t *testing.T) float64 {
		n := startNode(t, partitions, onDisk(t))
		time.Sleep(time.Second)
		produce, consumer := n.producer(smallValue), n.reader(partitions)
		return allocatedBy(func() { deliver(produce, consumer) })
	}
}

// allocatedBatches counts the buffers of the size of a large batch, without those in which the client builds it.
func allocatedBatches(t *testing.T) float64 {
	const size = 256 << 10
	n, record := startNode(t, 1, onDisk(t)), batch.Record{Value: make([]byte, size)}
	byClient := allocatedBy(func() { batch.Build(batch.Options{}, record) })
	return math.Round((allocatedBy(n.producer(size)) - byClient) / size)
}

func produceSpawns(t *testing.T) float64 {
	n := startNode(t, 1)
	return increase(&n.spawns, n.producer(smallValue))
}

func freshReadBytes(t *testing.T) float64 {
	const size = 16 << 10
	n := startNode(t, 1)
	produce, consumer := n.producer(size), n.reader(1)
	return increase(&n.readBytes, func() { deliver(produce, consumer) }) / size
}
