package chaos

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
)

// victims is how many replicas are crashed, one after the other. They are those of the first partitions, and the
// next partition is the bystander, which must not notice.
const (
	victims   = 6
	bystander = victims
)

// giveUps is how many crashes a replica takes until it is given up.
const giveUps = 6

// TestSupervisorGivesUpOneReplica crashes one replica at each message until it is taken offline: its clients
// are told, the others do not notice, and it comes back by itself with all that was acked. Nothing has a
// latency here, so an ack that takes any virtual time has waited for a repair.
func TestSupervisorGivesUpOneReplica(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		w := newWorldWith(t, 1, latency{})
		w.found(w.nodes)
		d := &partitionPair{t: t, world: w, crashRepeatedly: w.client(kgo.MaxVersions(kversion.V3_0_0()))}
		defer d.crashRepeatedly.Close()
		d.client = w.client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProduceRequestTimeout(time.Second))
		defer d.client.Close()
		if err := createTopicOf(t.Context(), d.client, orders, victims+1, "delete"); err != nil {
			t.Fatal(err)
		}
		var before [victims + 1]int64
		for p := range before {
			record := &kgo.Record{Topic: orders, Partition: int32(p), Value: []byte("before")}
			if err := d.client.ProduceSync(t.Context(), record).FirstErr(); err != nil {
				t.Fatal(err)
			}
			before[p] = record.Offset
		}
		for victim := range int32(victims) {
			d.crashInALoop(victim)
		}
		d.comeBack(before[:])
	})
}

// partitionPair is a partition that is measured and one that another client writes to.
type partitionPair struct {
	t               *testing.T
	world           *world
	client          *kgo.Client // of the bystander
	crashRepeatedly *kgo.Client // speaks a version that names topics
}

// besides measures the bystander while the other client writes to another partition.
func (d *partitionPair) besides(other int32, until func() bool) []time.Duration {
	d.t.Helper()
	ctx, cancel := context.WithCancel(d.t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	writing.Go(func() {
		for ; ctx.Err() == nil; pause(ctx, 20*time.Millisecond) {
			_, _ = d.strike(ctx, other) // it may be crashing
		}
	})
	return latencies(d.t, d.client, bystander, until)
}

// strike sends one produce request and returns its code, without anything that a client would do about it.
func (d *partitionPair) strike(ctx context.Context, partition int32) (protocol.Code, error) {
	ctx, cancel := context.WithTimeout(ctx, produceDeadline)
	defer cancel()
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, 1000
	p := kmsg.NewProduceRequestTopicPartition()
	p.Partition = partition
	one := batch.Record{Timestamp: time.Now().UnixMilli(), Value: make([]byte, 100)}
	p.Records = batch.Build(batch.Options{}, one)
	topic := kmsg.NewProduceRequestTopic()
	topic.Topic, topic.Partitions = orders, append(topic.Partitions, p)
	request.Topics = append(request.Topics, topic)
	response, err := d.crashRepeatedly.Broker(int(d.world.nodes[0].id)).Request(ctx, request)
	if err != nil {
		return 0, err
	}
	return protocol.Code(response.(*kmsg.ProduceResponse).Topics[0].Partitions[0].ErrorCode), nil
}

// crashInALoop crashes a replica at each message until it is given up, and measures another partition
// meanwhile.
func (d *partitionPair) crashInALoop(victim int32) {
	d.t.Helper()
	n, hits := d.world.nodes[0], d.world.hits
	for len(hits) > 0 {
		<-hits
	}
	id, err := n.Faults.Add(kit.Fault{Path: fmt.Sprintf("broker/raft/group-%s-%d", orders, victim), Times: -1})
	if err != nil {
		d.t.Fatal(err)
	}
	defer n.Faults.Remove(id)
	watched, late := after(2*time.Second), after(stepTimeout)
	all := d.besides(victim, func() bool { return watched() && len(hits) >= giveUps || late() })
	if slowest := slices.Max(all); slowest > 0 {
		d.t.Errorf("an ack of another partition waited %v while replica %d crashed, want no wait", slowest, victim)
	}
	if got := len(hits); got != giveUps {
		d.t.Errorf("replica %d crashed %d times, want %d until it is given up", victim, got, giveUps)
	}
	begun := time.Now()
	code, err := d.strike(d.t.Context(), victim)
	if err != nil || code != protocol.NotLeaderOrFollower || time.Since(begun) > atOnce {
		d.t.Errorf("got %v, %v after %v from a replica that is offline, want an answer at once", code, err,
			time.Since(begun))
	}
}

// comeBack waits for the longest backoff and wants all partitions to go on behind what they had.
func (d *partitionPair) comeBack(before []int64) {
	d.t.Helper()
	n := d.world.nodes[0]
	n.Faults.Clear()
	pause(d.t.Context(), 30*time.Second)
	for p, last := range before {
		record := &kgo.Record{Topic: orders, Partition: int32(p), Value: []byte("after")}
		if err := d.client.ProduceSync(d.t.Context(), record).FirstErr(); err != nil || record.Offset <= last {
			d.t.Errorf("partition %d: got offset %d, %v after the backoff", p, record.Offset, err)
		}
	}
}
