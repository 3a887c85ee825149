package txn

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

const (
	ledgerTopic      = "ledger"
	ledgerPartitions = 4
	writers          = 4
	readers          = 2
)

// check fails the test for each anomaly, the first ones in words.
func check(t *testing.T, h *history.History) {
	t.Helper()
	found := history.Check(h)
	for i, one := range found {
		if i == 20 {
			t.Errorf("and %d more", len(found)-i)
			break
		}
		t.Error(one)
	}
}

// clients are the writers and readers of one history.
type clients struct {
	t        *testing.T
	recorder recorder
	counts   counts
	pace     *load.Pace
	seen     [readers]atomic.Int64 // records, by reader
	done     atomic.Bool
	writers  []*writer
	writing  sync.WaitGroup
	reader   *reader
	reading  sync.WaitGroup
	stop     context.CancelFunc // of the readers
}

func startClients(t *testing.T, c *lab.Cluster, random *rand.Rand) *clients {
	l := &clients{t: t, reader: &reader{c, ledgerTopic, ledgerPartitions}, pace: load.NewPace(400 * time.Millisecond)}
	for n := range writers {
		w := &writer{
			t: t, c: c, recorder: &l.recorder, id: fmt.Sprint("writer-", n), topic: ledgerTopic, partitions: ledgerPartitions,
			random: rand.New(rand.NewPCG(random.Uint64(), 0)), done: &l.done, counts: &l.counts, pace: l.pace,
		}
		l.writers = append(l.writers, w)
		l.writing.Go(w.run)
	}
	following, stop := context.WithCancel(t.Context())
	l.stop = stop
	t.Cleanup(func() {
		l.done.Store(true)
		l.writing.Wait()
		l.reading.Wait()
	})
	for n := range readers {
		l.reading.Go(func() {
			count := func(history.Seen) bool { l.seen[n].Add(1); return false }
			seen, err := l.reader.follow(following, count, kgo.Rack(fmt.Sprint(n)))
			if following.Err() == nil {
				t.Error(err)
			}
			l.recorder.mu.Lock()
			l.recorder.Readers = append(l.recorder.Readers, history.Reader{Name: fmt.Sprint("reader ", n), Seen: seen})
			l.recorder.mu.Unlock()
		})
	}
	return l
}

// check ends the writers, reads everything to its end, and looks at the whole history.
func (l *clients) check() {
	t := l.t
	t.Helper()
	l.reader.c.Until(lab.Patience, "enough happens to prove something", l.eventful)
	l.done.Store(true)
	l.writing.Wait()
	for _, w := range l.writers {
		if err := lab.Poll(t.Context(), lab.Patience, func(context.Context) error { return w.finish() }); err != nil {
			t.Errorf("%s cannot end its last transaction: %v", w.id, err)
		}
	}
	if err := l.reader.last(t, &l.recorder); err != nil {
		t.Fatal(err)
	}
	final, err := l.reader.all(t)
	if err != nil {
		t.Fatalf("committed records cannot be read to the end; is a transaction left open? %v", err)
	}
	l.stop()
	l.reading.Wait()
	l.recorder.Final = final
	check(t, &l.recorder.History)
	t.Logf("%s; %d records in the end", &l.counts, len(final))
}

// eventful returns an error while the history holds too little to be checked.
func (l *clients) eventful(context.Context) error {
	if l.t.Failed() {
		return nil
	}
	if c := &l.counts; c.committed.Load() < 50 || c.aborted.Load() == 0 || c.fenced.Load() == 0 {
		return fmt.Errorf("so far %s", c)
	}
	for n := range readers {
		if l.seen[n].Load() == 0 {
			return fmt.Errorf("reader %d has got nothing", n)
		}
	}
	return nil
}

func TestNoAnomaliesWhileCoordinatorsAndLeadersAreKilled(t *testing.T) {
	t.Parallel()
	random := seeded(t)
	c := running(t, ledgerPartitions, ledgerTopic)
	l := startClients(t, c, random)
	breaker := &breaker{
		t: t, c: c, random: random, topics: []string{ledgerTopic}, pace: l.pace, progress: &l.counts.committed, steps: 5,
	}
	breaker.targets = []target{
		breaker.leaderOf(ledgerTopic),
		coordinatorOf("coordinator of a transaction", transactionKey, func() string {
			return fmt.Sprint("writer-", random.IntN(writers))
		}),
	}
	awaitCoordinators(t, c)
	breaker.run(kills)
	l.check()
}

// ordersTopic takes records without transactions.
const ordersTopic, ordersPlaces = "orders", 3

// TestNoAnomaliesWhateverBreaks lets processes, clocks, the network and disks break, and everything be whole
// afterwards: the history of transactions has no anomaly, every record that was acknowledged outside of them is
// there once and in order, and all replicas are the same.
func TestNoAnomaliesWhateverBreaks(t *testing.T) {
	t.Parallel()
	random := seeded(t)
	folders, drives := newDrives(t)
	network := newNetwork(t)
	options := lab.Options{
		Network: network, Folders: folders, Warnings: troubled, Lines: noRoom,
		Env: []string{
			"CHRONIK_ADMIN_FAULTS=true", "CHRONIK_ADMIN_API_KEY=" + lab.APIKey,
			"CHRONIK_LIMITS_EXIT_AFTER_HANG=unlimited", // On a slow machine a fault can last for minutes.
		},
	}
	if drives != nil {
		options.Env = append(options.Env, small...)
	}
	c := runningOn(t, options, ledgerPartitions, ledgerTopic)
	c.Create(ordersTopic, ordersPlaces, 3)
	n := &nemesis{t: t, c: c, random: random, network: network, drives: drives}
	t.Cleanup(n.healDisks) // before the processes are ended, which hang with their disks
	l := startClients(t, c, random)
	plain, err := load.Start(load.Options{
		Topic: ordersTopic, Partitions: ordersPlaces, Seeds: c.Seeds(), Impatient: c.Impatient, Rate: 200, Bytes: 500,
		AnswerTime: 2 * time.Second, Tick: 200 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(plain.Close)
	awaitCoordinators(t, c)
	n.run(l, ledgerTopic, ordersTopic, groupsTopic, transactionsTopic)
	l.check()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := plain.Stop(ctx); err != nil {
		t.Fatalf("producers must see no error: %v", err)
	}
	for _, node := range c.Members() {
		if err := load.Verify(ctx, node.Kafka, plain); err != nil {
			t.Errorf("read through node %d: %v", node.ID, err)
		}
	}
	t.Logf("%d records acknowledged outside of transactions", plain.Acked())
	view := c.AwaitInSync(lab.Patience, ledgerTopic, ordersTopic)
	for _, topic := range []string{ledgerTopic, ordersTopic} {
		if err := c.SameReplicas(ctx, topic, view[topic]); err != nil {
			t.Error(err)
		}
	}
}
