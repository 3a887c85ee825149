package chaos

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
)

// wide is a node on real files and sockets, since bytes of files take a way of their own there, with a topic of
// thousands of partitions.
type wide struct {
	t          *testing.T
	address    string
	faults     *kit.Faults
	strikes    atomic.Int64
	ledger     *ledger
	client     *kgo.Client
	partitions int32
	id         [16]byte // of the topic
	ends       [hot]atomic.Int64
	whole      atomic.Int64 // answers that had records of every partition
	polled     atomic.Int64 // records that came to somebody who waited for them
	replaced   atomic.Int64 // topics that were removed while they were read
}

const (
	wideTopic = "wide"
	filled    = 1000 // partitions that have records
	hot       = 100  // partitions that are written to all the time
	// wideDeadline ends a hang. It covers whole phases of the test, which take many processor seconds.
	wideDeadline = 3 * kittest.Deadline
)

func newWide(t *testing.T, partitions int32) *wide {
	w := &wide{
		t: t, faults: new(kit.Faults), ledger: newLedger(), partitions: partitions,
	}
	w.faults.OnStruck = func(kit.Struck) { w.strikes.Add(1) }
	n := testcluster.Start(t, 1, configureNode, func(n *testcluster.Node) {
		n.UseLoopback()
		n.UseDirectory(t.TempDir())
		n.Faults, n.Timeout = w.faults, wideDeadline
		c := &n.Config
		c.Storage.WALFileBytes, c.Storage.CheckpointBytes = 2<<20, 4<<20
		c.Storage.SortAfter = time.Millisecond // Batches move while clients read them.
		c.Bind.Metrics, c.Registry.Bind, c.Listeners[0].Bind = "127.0.0.1:0", "127.0.0.1:0", "127.0.0.1:0"
	}).Nodes[0]
	ctx, cancel := context.WithTimeout(t.Context(), wideDeadline)
	defer cancel()
	running := n.Running()
	t.Cleanup(func() {
		w.faults.Clear()
		_ = n.StopWithin(-time.Hour) // A controlled shutdown would sync thousands of partitions.
		// Stop waits only for some seconds, and the directory cannot be removed while actors still write to it.
		for late := after(wideDeadline); len(running.Tree()) > 0 && !late(); {
			time.Sleep(10 * retryPause)
		}
	})
	w.address = running.Addr()
	w.client = n.Cluster.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0), kgo.AlwaysRetryEOF(),
		kgo.UnknownTopicRetries(-1))
	w.id = w.fill(ctx, wideTopic, partitions, filled)
	return w
}

// fill makes a topic with a record in each of the first partitions.
func (w *wide) fill(ctx context.Context, topic string, partitions, filled int32) (id [16]byte) {
	// The requests have time limits of their own, which a slow machine may exceed.
	for {
		err := createTopicOf(ctx, w.client, topic, partitions, "delete")
		if err == nil {
			id, err = identify(ctx, w.client, topic)
		}
		if err == nil {
			break
		}
		if ctx.Err() != nil {
			w.t.Fatalf("make %s: %v", topic, err)
		}
		pause(ctx, retryPause)
	}
	var records []*kgo.Record
	for p := range filled {
		records = append(records, &kgo.Record{Topic: topic, Partition: p, Value: content(topic, p, 0)})
	}
	if err := w.client.ProduceSync(ctx, records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
	return id
}

// content is a record of a partition: each part of it says where it belongs. Some are so large that they are sent
// from their file, without a copy.
func content(topic string, partition int32, offset int64) []byte {
	size := 200
	if isLarge(partition) && offset == 0 {
		size = 40 << 10
	}
	place := fmt.Sprintf("%s/%d/%d ", topic, partition, offset)
	return bytes.Repeat([]byte(place), size/len(place)+1)
}

func isLarge(partition int32) bool { return partition%10 == 0 }

func (w *wide) dial(ctx context.Context) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", w.address)
}

// write adds to partitions that others wait for.
func (w *wide) write(ctx context.Context) {
	for ctx.Err() == nil {
		p := rand.Int32N(hot)
		offset := w.ends[p].Load() + 1
		record := &kgo.Record{Topic: wideTopic, Partition: p, Value: content(wideTopic, p, offset)}
		if w.client.ProduceSync(ctx, record).FirstErr() == nil {
			w.ends[p].Store(record.Offset)
		}
		pause(ctx, time.Millisecond)
	}
}

// read asks for all partitions at once, for the end of some, and for other things in between.
func (w *wide) read() question {
	switch rand.IntN(10) {
	case 0:
		return w.fetch(wideTopic, w.id, 0, make([]int64, w.partitions), func(full int) {
			if full == filled {
				w.whole.Add(1)
			}
		})
	case 8, 9:
		return w.fetch(wideTopic, w.id, 0, w.here(), nil)
	case 1, 2, 3: // whoever is not the first of its connection waits longer
		from := make([]int64, hot)
		for i := range from {
			from[i] = w.ends[i].Load() + 1
		}
		return w.fetch(wideTopic, w.id, 0, from, func(full int) { w.polled.Add(int64(full)) })
	case 4:
		return w.askForMetadata()
	}
	return w.fetch(wideTopic, w.id, rand.Int32N(filled), []int64{0}, nil)
}

// here returns offsets from which a few partitions have small records, and all others nothing: the answer is made of
// very many pieces, of which few come from files.
func (w *wide) here() []int64 {
	from := make([]int64, w.partitions)
	for p := range int32(filled) {
		if isLarge(p) || rand.IntN(5) > 0 {
			from[p] = 1
		}
	}
	return from
}

func (w *wide) askForMetadata() question {
	request := kmsg.NewPtrMetadataRequest()
	request.SetVersion(12)
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = kmsg.StringPtr(wideTopic)
	request.Topics = append(request.Topics, topic)
	return question{request: request, check: func(response kmsg.Response) {
		if got := response.(*kmsg.MetadataResponse).Topics; len(got) != 1 || got[0].TopicID != w.id {
			w.ledger.violation("who asked for metadata was told of %d topics", len(got))
		}
	}}
}

// fetch asks for partitions in a row, from these offsets on, and looks at each byte of the answer.
func (w *wide) fetch(topic string, id [16]byte, first int32, from []int64, ends func(full int)) question {
	sees := func(record *kgo.Record) {
		if !bytes.Equal(record.Value, content(topic, record.Partition, record.Offset)) {
			w.ledger.violation("%s-%d at %d: got a record that begins with %.60q", topic, record.Partition, record.Offset,
				record.Value)
		}
	}
	return reading{
		topic: topic, id: id, first: first, from: from, most: 64 << 10, wrong: w.ledger.violation, sees: sees, ends: ends,
	}.question()
}

// replace makes topics and removes them while they are read: their files are closed, and the next ones get their
// descriptors.
func (w *wide) replace(ctx context.Context) {
	for i := 0; ctx.Err() == nil; i++ {
		topic := fmt.Sprintf("passing-%d", i)
		const partitions = 41
		filling, cancel := context.WithTimeout(context.Background(), wideDeadline)
		id := w.fill(filling, topic, partitions, partitions)
		reading, end := context.WithCancel(ctx)
		var readers sync.WaitGroup
		for range 2 {
			one := pipeliner{dial: w.dial, wrong: w.ledger.violation, deadline: wideDeadline, depth: 20, slow: true}
			readers.Go(func() {
				one.run(reading, func() question { return w.fetch(topic, id, 0, make([]int64, partitions), nil) })
			})
		}
		pause(ctx, 50*time.Millisecond)
		request := kmsg.NewPtrDeleteTopicsRequest()
		gone := kmsg.NewDeleteTopicsRequestTopic()
		gone.Topic = kmsg.StringPtr(topic)
		request.Topics, request.TimeoutMillis = append(request.Topics, gone), 10_000
		_, _ = request.RequestWith(filling, w.client) // the answer may be lost with its connection
		pause(ctx, 50*time.Millisecond)
		end()
		readers.Wait()
		w.replaced.Add(1)
		cancel()
	}
}

// crash has whoever serves the clients fail.
func (w *wide) crash(ctx context.Context) {
	paths := strings.Fields("conn-* conn-*/fetch-* conn-*/call-* conn-*/write-*")
	for ctx.Err() == nil {
		fault := kit.Fault{
			Path: "broker/listener-kafka/" + paths[rand.IntN(len(paths))], Nth: 1 + rand.IntN(20), Step: 1 + rand.IntN(4),
			Point: []kit.Point{kit.Before, kit.Middle, kit.After}[rand.IntN(3)],
		}
		if _, err := w.faults.Add(fault); err != nil {
			w.t.Error(err)
		}
		pause(ctx, 100*time.Millisecond)
		w.faults.Clear()
	}
}

// TestRightBytesReachTheRightClient has clients read thousands of partitions at once, wait for records, read slowly
// and ask on before they are answered, while topics are removed and whoever serves the clients is crashed. Every
// byte belongs to what was asked for, and every request is answered once.
func TestRightBytesReachTheRightClient(t *testing.T) {
	t.Parallel()
	want := progress{whole: 20, polled: 250, replaced: 5, strikes: 100}
	if testing.Short() {
		want = progress{whole: 4, polled: 100, replaced: 2, strikes: 15}
	}
	w := newWide(t, 6500)
	ctx, cancel := context.WithTimeout(t.Context(), wideDeadline)
	defer cancel()
	var all sync.WaitGroup
	for i := range 6 {
		one := pipeliner{dial: w.dial, wrong: w.ledger.violation, deadline: wideDeadline, depth: 1 + 3*i, slow: i%2 == 1}
		all.Go(func() { one.run(ctx, w.read) })
	}
	all.Go(func() { w.write(ctx) })
	all.Go(func() { w.replace(ctx) })
	all.Go(func() { w.crash(ctx) })
	for ctx.Err() == nil && !w.progress().reaches(want) {
		pause(ctx, 20*time.Millisecond)
	}
	cancel()
	all.Wait()
	t.Logf("%+v", w.progress())
	if got := w.progress(); !got.reaches(want) {
		t.Errorf("got %+v after %v, want %+v", got, wideDeadline, want)
	}
	w.ledger.report(t)
}

// progress is the work that the test has done, by the counters of wide.
type progress struct{ whole, polled, replaced, strikes int64 }

func (w *wide) progress() progress {
	return progress{w.whole.Load(), w.polled.Load(), w.replaced.Load(), w.strikes.Load()}
}

func (p progress) reaches(want progress) bool {
	return p.whole >= want.whole && p.polled >= want.polled && p.replaced >= want.replaced && p.strikes >= want.strikes
}
