package chroniktest_test

import (
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/chroniktest"
)

// pausedClient is a hook and a partitioner that pause a client while it learns the partitions of a topic.
type pausedClient struct {
	requests sync.Mutex    // while it is held, no request gets its response
	resume   chan struct{} // closed when the record "pause" may leave the partitioner
}

// OnBrokerWrite implements kgo.HookBrokerWrite.
func (p *pausedClient) OnBrokerWrite(kgo.BrokerMetadata, int16, int, time.Duration, time.Duration, error) {
	p.requests.Lock()
	defer p.requests.Unlock()
}

// partition blocks at the record "pause" and then refuses it, so that record is never part of the transaction.
func (p *pausedClient) partition(string) func(*kgo.Record, int) int {
	return func(record *kgo.Record, _ int) int {
		if string(record.Value) != "pause" {
			return 0
		}
		<-p.resume
		return -1
	}
}

// TestACommitThatOvertakesTheClientsMetadataCommits guards against a race in franz-go, which a broker in memory
// is fast enough to meet:
//
//  1. The first records for a topic wait until the client knows the partitions of that topic.
//  2. The metadata goroutine sends the waiting records on, and only then stores the partitions.
//  3. Between the two, a record is acknowledged and the application calls EndTransaction.
//  4. EndTransaction looks for acknowledged records in the stored partitions. In franz-go 1.22.2 it finds none,
//     sends an abort and returns nil. Later versions wait for the metadata goroutine.
//
// The test holds the metadata goroutine in step 2, in the partitioner of a second record.
func TestACommitThatOvertakesTheClientsMetadataCommits(t *testing.T) {
	b := chroniktest.Start(t, chroniktest.Topics(1, "orders"))
	plain := b.Client(t)
	produce(t, plain, "before") // the partition serves, so the paused client needs no second metadata request
	paused := &pausedClient{resume: make(chan struct{})}
	writer := b.Client(t, kgo.TransactionalID("writer"), kgo.DefaultProduceTopic("orders"),
		kgo.WithHooks(paused), kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(paused.partition)))
	resume := sync.OnceFunc(func() { close(paused.resume) })
	defer resume()
	if err := writer.BeginTransaction(); err != nil {
		t.Fatal(err)
	}
	ctx, acked := bounded(t), make(chan error, 1)
	paused.requests.Lock() // both records wait for the same metadata response
	writer.Produce(ctx, kgo.StringRecord("committed"), func(_ *kgo.Record, err error) { acked <- err })
	writer.Produce(ctx, kgo.StringRecord("pause"), nil)
	paused.requests.Unlock()
	// A correct client waits for the metadata goroutine, so that has to resume at some time. A correct client passes
	// with any delay; a faulty one is caught if it looks at its partitions within the delay.
	defer time.AfterFunc(200*time.Millisecond, resume).Stop()
	if err := receive(t, acked); err != nil {
		t.Fatal(err)
	}
	if err := writer.EndTransaction(ctx, kgo.TryCommit); err != nil {
		t.Fatal(err)
	}
	resume()
	produce(t, plain, "after")
	reader := b.Client(t, kgo.ConsumeTopics("orders"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	expect(t, reader, "before", "committed", "after")
}
