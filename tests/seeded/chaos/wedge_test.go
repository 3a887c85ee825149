package chaos

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// wedged is a node of which something hangs.
func wedged(t *testing.T, fault kit.Fault) (log *testcluster.Log, client *kgo.Client, release func()) {
	t.Helper()
	w, log := sound(t)
	client = w.sender(t)
	writeAll(t, client, orders, partitions)
	if _, err := w.nodes[0].Faults.Add(fault); err != nil {
		t.Fatal(err)
	}
	return log, client, w.nodes[0].Faults.Clear
}

// sound is a node that tells soon of what hangs.
func sound(t *testing.T) (w *world, log *testcluster.Log) {
	t.Helper()
	w, log = newWorldOf(t, 1), new(testcluster.Log)
	n := w.nodes[0]
	n.Config.Limits.HoldTime = 400 * time.Millisecond
	n.Log = zerolog.New(log)
	n.start()
	return w, log
}

// sender returns a client that sends each record once and waits a second for the answer.
func (w *world) sender(t *testing.T) *kgo.Client {
	client := w.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(), kgo.RecordRetries(0),
		kgo.ProduceRequestTimeout(time.Second), kgo.ConsumeTopics(orders))
	t.Cleanup(client.Close)
	return client
}

// writeAll makes a topic and writes a record to each of its partitions.
func writeAll(t *testing.T, client *kgo.Client, topic string, partitions int32) {
	t.Helper()
	if err := createTopicOf(t.Context(), client, topic, partitions, "delete"); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(t.Context(), oneEach(topic, partitions)...).FirstErr(); err != nil {
		t.Fatal(err)
	}
}

func oneEach(topic string, partitions int32) (records []*kgo.Record) {
	for p := range partitions {
		records = append(records, &kgo.Record{Topic: topic, Partition: p})
	}
	return records
}

// expectTimeout produces and wants to be told, in time, that nobody has answered.
func expectTimeout(t *testing.T, client *kgo.Client, records ...*kgo.Record) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), produceDeadline)
	defer cancel()
	begun := time.Now()
	for _, result := range client.ProduceSync(ctx, records...) {
		// The client says so of a record that it must not send again, whatever the answer was.
		if !errors.Is(result.Err, kerr.RequestTimedOut) && !errors.Is(result.Err, kgo.ErrRecordRetries) {
			t.Errorf("partition %d: got %v, want REQUEST_TIMED_OUT", result.Record.Partition, result.Err)
		}
	}
	// The client may send the first records at once, and then keeps the others until that request is answered.
	most := time.Duration(min(len(records), 2))*time.Second + atOnce
	if took := time.Since(begun); took < time.Second || took > most {
		t.Errorf("got answers after %v, want them after a second and within %v", took, most)
	}
}

// unhindered bounds an ack that waits for nothing but a few trips over the network and an fsync or two.
const unhindered = 10 * time.Millisecond

// expectService wants a partition not to notice that others hang.
func expectService(t *testing.T, client *kgo.Client, partition int32) {
	t.Helper()
	if got := middle(latencies(t, client, partition, after(time.Second))); got > unhindered {
		t.Errorf("got a p50 of %v on partition %d, want at most %v", got, partition, unhindered)
	}
}

// awaitWrites returns when all records have been taken in one go.
func awaitWrites(t *testing.T, client *kgo.Client, records ...*kgo.Record) {
	t.Helper()
	for end := after(stepTimeout); client.ProduceSync(t.Context(), records...).FirstErr() != nil; time.Sleep(retryPause) {
		if end() {
			t.Fatal("what hung does not serve again")
		}
	}
}

func expectOneLine(t *testing.T, log *testcluster.Log, words ...string) {
	t.Helper()
	for late := after(stepTimeout); !log.Has(words...) && !late(); {
		time.Sleep(retryPause)
	}
	if found := log.Lines(words...); len(found) != 1 {
		t.Errorf("got %d lines with %v, want one: %v", len(found), words, found)
	} else {
		t.Log(found[0])
	}
}

// TestWedgedRaftCore: the core of one partition never answers.
func TestWedgedRaftCore(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		log, client, release := wedged(t, kit.Fault{
			Path: "broker/raft/group-orders-0", Message: "group.Propose", Do: kit.Stall,
		})
		expectTimeout(t, client, &kgo.Record{Topic: orders})
		expectService(t, client, 1)
		expectOneLine(t, log, "actor is slow to handle a message", "broker/raft/group-orders-0", "group.Propose")
		release()
		awaitWrites(t, client, &kgo.Record{Topic: orders})
	})
}

// TestWedgedLog: the write-ahead log, on which all partitions wait, does not come back from the disk.
func TestWedgedLog(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		log, client, release := wedged(t, kit.Fault{
			Path: "broker/storage/wal", Message: "walactor.Append", Do: kit.Stall,
		})
		expectTimeout(t, client, oneEach(orders, partitions)...)
		ctx, cancel := context.WithTimeout(t.Context(), produceDeadline)
		defer cancel()
		begun, read := time.Now(), 0
		for read < partitions { // what is committed can be read all the same
			fetches := client.PollFetches(ctx)
			if err := fetches.Err(); err != nil {
				t.Fatalf("poll after %d records: %v", read, err)
			}
			read += fetches.NumRecords()
		}
		if took := time.Since(begun); took > atOnce {
			t.Errorf("got %d records in %v from a node whose log hangs", read, took)
		}
		expectOneLine(t, log, "actor is slow to handle a message", "broker/storage/wal", "walactor.Append")
		release()
		awaitWrites(t, client, &kgo.Record{Topic: orders})
	})
}

// TestWedgedAppliers: the files of more partitions hang than turns run at once.
func TestWedgedAppliers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		const many, stuck = "many", int32(100)
		w, _ := sound(t)
		client, other := w.sender(t), w.sender(t)
		writeAll(t, client, many, stuck)
		writeAll(t, other, orders, partitions)
		if _, err := w.nodes[0].Faults.Add(kit.Fault{
			Path: "broker/raft/group-many-*/applier", Message: "applier.Apply", Times: -1, Do: kit.Stall,
		}); err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup
		all.Go(func() { expectTimeout(t, client, oneEach(many, stuck)...) })
		expectService(t, other, 0)
		all.Wait()
		if got := w.nodes[0].Faults.List()[0].Strikes; got < int(stuck) {
			t.Errorf("got %d appliers that hang, want %d", got, stuck)
		}
		w.nodes[0].Faults.Clear()
		awaitWrites(t, client, oneEach(many, stuck)...)
	})
}

// TestWedgedPeer: one of three nodes accepts connections and reads nothing, as a process that is frozen does.
func TestWedgedPeer(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorldOf(t, 3)
		logs := []*testcluster.Log{new(testcluster.Log), new(testcluster.Log)}
		for i, n := range w.nodes {
			n.Config.ReplicationFactor = 2
			if i < len(logs) {
				n.Log = zerolog.New(logs[i])
			}
		}
		w.found(w.nodes)
		w.nodes[2].stop()
		deaf, err := w.network.Listen(t.Context(), "tcp", w.nodes[2].Config.Bind.Raft)
		if err != nil {
			t.Fatal(err)
		}
		var held []net.Conn
		var calls atomic.Int32
		accepted := make(chan struct{})
		go func() {
			defer close(accepted)
			for {
				one, err := deaf.Accept()
				if err != nil {
					return
				}
				held = append(held, one)
				calls.Add(1)
			}
		}()
		t.Cleanup(func() {
			_ = deaf.Close()
			<-accepted
			for _, one := range held {
				_ = one.Close()
			}
		})
		client := w.client(kgo.RecordPartitioner(kgo.ManualPartitioner()))
		defer client.Close()
		w.awaitTopic(orders)
		for p := range int32(partitions) {
			expectService(t, client, p)
		}
		for _, log := range logs {
			expectOneLine(t, log, `"level":"warn"`, "cannot connect to node", `"peer":3`, "has not answered the hello")
		}
		if calls.Load() == 0 {
			t.Error("nobody has spoken to the deaf node")
		}
	})
}
