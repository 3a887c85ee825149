package txn

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/tests/harness/lab"
	"github.com/chronik-go/chronik/tests/harness/load"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

const (
	linesTopic, totalsTopic = "lines", "totals"
	wordPartitions          = 4
	words                   = 100
	wordInstances           = 2
	// disturbances is how often an instance is crashed or frozen, and linesBetween how many lines are written
	// before each.
	disturbances, linesBetween = 4, 1000
	// deadAfter is longer than the group takes to give up an instance that is silent; count-words has the time.
	deadAfter = 6 * time.Second
)

// counting is an application of Kafka Streams that counts words, in more than one instance.
type counting struct {
	t         *testing.T
	c         *lab.Cluster
	path      string
	id        string // of the application, its group and the beginning of its transactional ids
	dir       string
	instances []slot
	crashes   int
	freezes   int
	replaced  atomic.Int64 // threads
	fed       atomic.Int64 // lines that are acknowledged
}

// start runs an instance. It keeps its state where the one before it in this place did.
func (a *counting) start(number int) {
	name := fmt.Sprint("count-words ", number)
	onOutput := func(word, rest string) {
		switch word {
		case "replaced": // a thread that gave up, as one that is fenced may
			a.replaced.Add(1)
			a.t.Logf("%s begins anew: %s", name, rest)
		case "state":
			if rest == "ERROR" {
				a.t.Errorf("%s has given up", name)
			}
		default:
			a.t.Errorf("%s says what must not be: %s %s", name, word, rest)
		}
	}
	p, err := run(name, onOutput, a.path, strings.Join(a.c.Seeds(), ","), a.id,
		filepath.Join(a.dir, fmt.Sprint(number)), linesTopic, totalsTopic)
	if err != nil {
		a.t.Error(err)
		return
	}
	a.instances[number].set(p)
}

// end ends what a failed test has left.
func (a *counting) end() {
	for number := range a.instances {
		if one := a.instances[number].get(); one != nil {
			one.kill()
		}
	}
}

// disturb crashes instances and, in turn, freezes them until the others have taken over their work.
func (a *counting) disturb(random *rand.Rand, rounds iter.Seq[int]) {
	for round := range rounds {
		// The feed has a deadline for each write, and fails the test at it.
		for want := a.fed.Load() + linesBetween + random.Int64N(linesBetween/2); a.fed.Load() < want; {
			if lab.Pass(a.t.Context(), 100*time.Millisecond); a.t.Failed() {
				return
			}
		}
		number := random.IntN(wordInstances)
		one := a.instances[number].get()
		if round%2 == 0 {
			one.kill()
			a.crashes++
			a.start(number)
			continue
		}
		one.pause()
		lab.Pass(a.t.Context(), deadAfter)
		one.thaw()
		a.freezes++
	}
}

// feed writes lines until done and returns how often each word is in them.
func (a *counting) feed(random *rand.Rand, done *atomic.Bool) (lines int64, counts map[string]int64) {
	counts = map[string]int64{}
	client, err := kgo.NewClient(impatient(a.c, 0)...)
	if err != nil {
		a.t.Error(err)
		return 0, counts
	}
	defer client.Close()
	for !done.Load() && !a.t.Failed() {
		var records []*kgo.Record
		for p := range int32(wordPartitions) {
			var line []string
			for range 1 + random.IntN(6) {
				word := fmt.Sprint("word-", int(float64(words)*random.Float64()*random.Float64())) // some are frequent
				line = append(line, word)
				counts[word]++
			}
			value := []byte(strings.Join(line, " "))
			records = append(records, &kgo.Record{Topic: linesTopic, Partition: p, Value: value})
		}
		lines += int64(len(records))
		ctx, cancel := context.WithTimeout(a.t.Context(), lab.Patience)
		if err := client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			a.t.Errorf("write the lines: %v", err)
		}
		cancel()
		a.fed.Store(lines)
		lab.Pass(a.t.Context(), 20*time.Millisecond)
	}
	return lines, counts
}

// The topics that Kafka Streams makes for itself.
func (a *counting) repartition() string { return a.id + "-words-repartition" }
func (a *counting) changelog() string   { return a.id + "-counts-changelog" }

// await returns when the application has made its topics and opened a transaction.
func (a *counting) await() {
	a.c.AwaitInSync(lab.Patience, a.repartition(), a.changelog())
	a.c.Until(lab.Patience, "the application begins a transaction", func(ctx context.Context) error {
		_, err := a.coordinator().find(ctx, nil)
		return err
	})
}

// coordinator is that of any transactional id of the application: its clients make them up.
func (a *counting) coordinator() target {
	return target{"coordinator of a transaction", func(ctx context.Context, _ *lab.Node) (int32, error) {
		for _, n := range a.c.Running() {
			answer, err := n.Ask(ctx, kmsg.NewPtrListTransactionsRequest())
			if err != nil {
				return 0, err
			}
			for _, one := range answer.(*kmsg.ListTransactionsResponse).TransactionStates {
				if strings.HasPrefix(one.TransactionalID, a.id) {
					return n.ID, nil
				}
			}
		}
		return 0, errors.New("no node has a transaction of the application")
	}}
}

// TestEveryWordIsCountedOnce takes the totals apart: an application without a cache writes a total for each
// word that it takes, so of a word that came 1000 times the totals are 1 to 1000, in order.
func TestEveryWordIsCountedOnce(t *testing.T) {
	t.Parallel()
	path := programPath(t, "count-words")
	random := seeded(t)
	a := &counting{t: t, path: path, id: "counting", dir: t.TempDir(), instances: make([]slot, wordInstances)}
	a.c = running(t, wordPartitions, linesTopic, totalsTopic)
	t.Cleanup(a.end)
	for number := range a.instances {
		a.start(number)
	}
	var done atomic.Bool
	var working sync.WaitGroup
	var lines int64
	var counts map[string]int64
	feeding := rand.New(rand.NewPCG(random.Uint64(), 0))
	working.Go(func() { lines, counts = a.feed(feeding, &done) })
	a.await()
	disturbing := rand.New(rand.NewPCG(random.Uint64(), 0))
	var disturbed sync.WaitGroup
	rounds := lab.Rounds(t, disturbances)
	disturbed.Go(func() { a.disturb(disturbing, rounds) })
	b := &breaker{t: t, c: a.c, random: random, pace: load.NewPace(0), progress: &a.fed, steps: 150}
	b.topics = []string{linesTopic, totalsTopic, a.repartition(), a.changelog()}
	b.targets = []target{
		coordinatorOf("coordinator of the group", groupKey, func() string { return a.id }), a.coordinator(),
	}
	for _, topic := range b.topics {
		b.targets = append(b.targets, b.leaderOf(topic))
	}
	b.run(programKills)
	disturbed.Wait()
	done.Store(true)
	working.Wait()
	a.c.Until(lab.Patience, "all lines are taken", func(ctx context.Context) error {
		return taken(ctx, a.c, a.id, linesTopic, lines)
	})
	a.awaitTotals(counts)
	for number := range a.instances {
		if err := a.instances[number].get().stop(); err != nil {
			t.Error(err)
		}
	}
	a.check(counts)
	var sum int64
	for _, count := range counts {
		sum += count
	}
	t.Logf("%d words in %d lines; %d instances crashed, %d frozen, %d threads began anew",
		sum, lines, a.crashes, a.freezes, a.replaced.Load())
}

// awaitTotals returns when the last total of each word is its count.
func (a *counting) awaitTotals(counts map[string]int64) {
	a.t.Helper()
	ctx, cancel := context.WithTimeout(a.t.Context(), lab.Patience)
	defer cancel()
	missing := map[string]bool{}
	for word := range counts {
		missing[word] = true
	}
	r := &reader{a.c, totalsTopic, wordPartitions}
	_, err := r.follow(ctx, func(one history.Seen) bool {
		if one.Value.Number == counts[one.Value.Writer] {
			delete(missing, one.Value.Writer)
		}
		return len(missing) == 0
	})
	if err != nil {
		a.t.Errorf("%d of %d words lack their last total: %v", len(missing), len(counts), err)
	}
}

// check compares all totals with what they have to be: to history each word is a writer, and its totals are
// what it wrote.
func (a *counting) check(counts map[string]int64) {
	a.t.Helper()
	b := &recorder{}
	r := &reader{a.c, totalsTopic, wordPartitions}
	if err := r.last(a.t, b); err != nil {
		a.t.Fatal(err)
	}
	var err error
	if b.Final, err = r.all(a.t); err != nil {
		a.t.Fatalf("the totals cannot be read to the end; is a transaction left open? %v", err)
	}
	partitions := map[string]history.Place{} // of each word: that of its first total
	for _, one := range b.Final {
		if _, known := partitions[one.Value.Writer]; !known {
			partitions[one.Value.Writer] = one.Place
		}
	}
	for word, count := range counts {
		for number := range count {
			b.transaction(history.Transaction{Outcome: history.Committed, Writes: []history.Write{{
				Place: partitions[word], Value: history.Value{Writer: word, Number: number + 1}, Offset: history.Unknown,
			}}})
		}
	}
	check(a.t, &b.History)
}
