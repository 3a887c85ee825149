package embedding

import (
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

var (
	chaosSeed  = flag.Uint64("seed", 1, "the first seed of TestChaos")
	chaosSeeds = flag.Uint64("seeds", 1, "the number of seeds of TestChaos")
)

const chaosPartitions = 4

// chaos is an application of three programs. Each sends orders, consumes them at least once, and copies them
// to invoices exactly once.
type chaos struct {
	t        *testing.T
	random   *rand.Rand
	network  *memnet.Network
	machines [3]*machine
	starts   int
	calm     atomic.Bool // no further record is sent, and no child panics
	batches  atomic.Int64

	mu           sync.Mutex
	acknowledged map[uint64]broker.Sent // by the number in the value
	sent         uint64
	consumed     [chaosPartitions][]string // values by offset
}

// machine is one run of a program.
type machine struct {
	*program
	host   *memnet.Host
	disk   *vfs.Mem
	groups []*actor.PID
	killed atomic.Bool

	// fault runs when syncsLeft reaches zero, so it interrupts requests that are in progress.
	fault     atomic.Pointer[func()]
	syncsLeft atomic.Int64
}

func TestChaos(t *testing.T) {
	for seed := *chaosSeed; seed < *chaosSeed+*chaosSeeds; seed++ {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { runChaos(t, seed) })
		})
	}
}

func runChaos(t *testing.T, seed uint64) {
	w := &chaos{t: t, random: rand.New(rand.NewPCG(seed, 0)), network: memnet.New(), acknowledged: map[uint64]broker.Sent{}}
	defer w.calm.Store(true)
	for i := range w.machines {
		w.start(i, vfs.NewMem())
	}
	for _, m := range w.machines {
		must(t, ask[broker.Ready](m.program, m.kafka, broker.Await{}).Err)
	}
	w.machines[0].createTopic("orders", chaosPartitions)
	w.machines[0].createTopic("invoices", 3)
	faults := []func(int){w.kill, w.cut, w.reassign}
	for _, n := range w.random.Perm(3 * len(faults)) {
		w.pause(10 * time.Second)
		faults[n%len(faults)](w.random.IntN(3))
	}
	w.calm.Store(true)
	time.Sleep(60 * time.Second)
	w.check()
}

func (w *chaos) pause(limit time.Duration) { time.Sleep(time.Duration(w.random.Int64N(int64(limit)))) }

func (w *chaos) start(i int, disk *vfs.Mem) {
	m := &machine{host: w.network.Host(fmt.Sprint("node-", i+1)), disk: disk}
	m.program = spawnNode(w.t, w.network, i+1, 3, vfs.NewFaulty(disk, m.onDiskOperation), configure(func(c *config.Config) {
		c.Topics.AutoCreate = false
		c.Groups.ConsumerSessionTime, c.Groups.ConsumerMinSession = 10*time.Second, 10*time.Second
	}))
	copier := broker.GroupOptions{Name: "copier", Topics: billing.Topics, ExactlyOnce: true}
	m.groups = []*actor.PID{
		m.group(billing, w.child(m, w.consume)),
		m.group(copier, w.child(m, func(batch broker.Batch) broker.Done { return forward(batch, "invoices") })),
	}
	w.machines[i] = m
	w.starts++
	go w.produce(m, w.starts)
}

func (m *machine) onDiskOperation(op vfs.Op) error {
	if op.Kind == vfs.OpSync && m.syncsLeft.Add(-1) == 0 {
		(*m.fault.Load())()
	}
	if m.killed.Load() {
		return errors.New("the process was killed")
	}
	return nil
}

// untilNextSends returns the time until all programs send their next records.
func untilNextSends() time.Duration {
	return time.Until(time.Now().Truncate(time.Second).Add(time.Second))
}

// produce sends ascending numbers with keys that no other run uses, and does not wait for replies.
func (w *chaos) produce(m *machine, run int) {
	replies := m.system.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		w.mu.Lock()
		defer w.mu.Unlock()
		if sent, is := c.Message().(broker.Sent); is && sent.Err == nil {
			w.acknowledged[sent.Token] = sent
		} else if is && !m.killed.Load() {
			w.t.Errorf("record %d has failed: %v", sent.Token, sent.Err)
		}
	}))
	for ; !w.calm.Load() && !m.killed.Load(); time.Sleep(untilNextSends()) {
		for key := range 6 {
			w.mu.Lock()
			w.sent++
			record := broker.Send{Topic: "orders", Key: fmt.Append(nil, run, key), Value: fmt.Append(nil, w.sent), Token: w.sent}
			w.mu.Unlock()
			m.system.Root.RequestWithCustomSender(m.kafka, record, replies)
		}
	}
}

func (w *chaos) child(m *machine, handle func(broker.Batch) broker.Done) func(actor.Context, broker.Batch) {
	return func(c actor.Context, batch broker.Batch) {
		n := w.batches.Add(1)
		time.Sleep(time.Duration(n%4) * 100 * time.Millisecond)
		if n%29 == 0 && !w.calm.Load() {
			panic("before Done")
		}
		if !m.killed.Load() {
			c.Respond(handle(batch))
		}
	}
}

// consume accepts a record again, but none before its predecessor.
func (w *chaos) consume(batch broker.Batch) broker.Done {
	w.mu.Lock()
	defer w.mu.Unlock()
	values := &w.consumed[batch.Partition.Index]
	for _, r := range batch.Records {
		if next := int64(len(*values)); r.Offset == next {
			*values = append(*values, string(r.Value))
		} else if r.Offset > next || (*values)[r.Offset] != string(r.Value) {
			w.t.Errorf("%s: got %s at offset %d, which is changed or after %d", batch.Partition, r.Value, r.Offset, next)
		}
	}
	return batch.Done()
}

// interrupt cuts off a machine at one of its next fsyncs.
func (w *chaos) interrupt(m *machine, kill bool) {
	done := make(chan struct{})
	m.fault.Store(new(func() {
		m.host.Cut()
		m.killed.Store(kill)
		close(done)
	}))
	time.Sleep(untilNextSends() - 1)
	// The first fsyncs are those of Send, and the later ones those of commits and transactions.
	m.syncsLeft.Store(1 + w.random.Int64N([]int64{2, 30}[w.random.IntN(2)]))
	select {
	case <-done:
	case <-time.After(5 * time.Minute):
		w.t.Fatal("the node writes nothing")
	}
}

// kill ends a program as a power loss does: it cannot drain, and its disk may lose what was not synced.
func (w *chaos) kill(i int) {
	m := w.machines[i]
	w.interrupt(m, true)
	for _, pid := range append(m.groups, m.kafka) {
		m.system.Root.Send(pid, broker.Stop{Within: -1})
	}
	must(w.t, m.system.Root.PoisonFuture(m.kafka).Wait())
	w.pause(10 * time.Second)
	m.host.Heal()
	w.start(i, m.disk.CrashClone(rand.New(rand.NewPCG(w.random.Uint64(), 0))))
}

func (w *chaos) cut(i int) {
	w.interrupt(w.machines[i], false)
	w.pause(20 * time.Second)
	w.machines[i].host.Heal()
}

// reassign takes a partition away from its leader, and then gives it three replicas again.
func (w *chaos) reassign(i int) {
	admin, ctx := w.machines[i].admin(), w.t.Context()
	defer admin.Close()
	topic, partition := []string{"orders", "invoices"}[w.random.IntN(2)], w.random.Int32N(3)
	var current kadm.PartitionDetail
	describe := func() bool {
		topics, err := admin.ListTopics(ctx, topic)
		current = topics[topic].Partitions[partition]
		return err == nil && current.Leader > 0
	}
	eventually(w.t, "the partition has a leader", describe)
	for _, replicas := range [][]int32{{current.Leader%3 + 1, (current.Leader+1)%3 + 1}, {1, 2, 3}} {
		eventually(w.t, "the reassignment is accepted", func() bool {
			results, err := admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{topic: {partition: replicas}})
			return err == nil && results.Error() == nil
		})
		eventually(w.t, "the partition has moved", func() bool { return describe() && slices.Equal(current.Replicas, replicas) })
	}
}

// check compares what the programs have seen with what franz-go reads.
func (w *chaos) check() {
	orders, invoices := w.machines[0].readTopic("orders"), w.machines[0].readTopic("invoices")
	w.mu.Lock()
	defer w.mu.Unlock()
	var stored [chaosPartitions][]string
	for _, r := range orders {
		stored[r.Partition] = append(stored[r.Partition], string(r.Value))
	}
	for n, sent := range w.acknowledged {
		if values := stored[sent.Partition]; sent.Offset >= int64(len(values)) || values[sent.Offset] != fmt.Sprint(n) {
			w.t.Fatalf("the acknowledged record %+v is not at its offset", sent)
		}
	}
	if len(w.acknowledged) < int(w.sent)/2 {
		w.t.Errorf("only %d of %d records were acknowledged", len(w.acknowledged), w.sent)
	}
	for i := range stored {
		if !slices.Equal(stored[i], w.consumed[i]) {
			w.t.Errorf("partition %d: the %d consumed records differ from the %d stored ones", i, len(w.consumed[i]), len(stored[i]))
		}
	}
	if !reflect.DeepEqual(w.numbersByKey(orders), w.numbersByKey(invoices)) {
		w.t.Errorf("the %d invoices differ from the %d orders", len(invoices), len(orders))
	}
	w.t.Logf("%d records were sent, %d acknowledged and %d stored", w.sent, len(w.acknowledged), len(orders))
}

// numbersByKey fails unless the numbers of each key ascend, which also excludes duplicates.
func (w *chaos) numbersByKey(records []*kgo.Record) map[string][]int {
	numbers := map[string][]int{}
	for _, r := range records {
		n, err := strconv.Atoi(string(r.Value))
		must(w.t, err)
		before := numbers[string(r.Key)]
		if len(before) > 0 && n <= before[len(before)-1] {
			w.t.Fatalf("%s: key %q has %d after %d", r.Topic, r.Key, n, before[len(before)-1])
		}
		numbers[string(r.Key)] = append(before, n)
	}
	return numbers
}
