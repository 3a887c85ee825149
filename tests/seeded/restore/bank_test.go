package restore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/storage/vfs"
)

// bankOutcomes occur many times in fullSeeds runs of the bank. If one is absent, the test has lost its reach.
var bankOutcomes = []string{
	"backup succeeded", "backup during a transaction", "cluster of one", "cluster of three",
	"died during a backup", "died during an upload", "leader moved", "node restarted", "partition added",
	"topic added", "restore without a flag", "restore with --consistent", "restore of a restored cluster",
	"restored: compacted records", "restored: records behind an open transaction", "newer records left out",
	"schema lost", "record written with a lost schema", "record written with an old producer id",
}

func TestBank(t *testing.T) {
	runBankSeeds(t, bankOutcomes, (*bank).run)
}

func runBankSeeds(t *testing.T, outcomes []string, run func(*bank)) {
	runSeeds(t, outcomes, func(t *testing.T, seed uint64) (map[string]int, error) {
		b, err := playBank(t, seed, run)
		if err != nil {
			err = fmt.Errorf("%w\n%s", err, strings.Join(b.lines, "\n"))
		}
		return b.outcomes, err
	})
}

// bank is the run of one seed: programs that never stop, on clusters that are lost one after the other.
type bank struct {
	ctx      context.Context
	fail     context.CancelCauseFunc // It ends the run. The first cause is the result.
	seed     uint64
	random   *rand.Rand // It belongs to the goroutine that calls run.
	bucket   vfs.FS
	tiered   map[string]bool
	mirrored bool           // A standby follows the cluster, and nothing is restored.
	running  sync.WaitGroup // It counts all goroutines of the run.
	closing  chan struct{}  // It is closed when the programs are to finish their work.
	limit    *time.Timer    // It ends a run that hangs.
	standby  *site          // It is nil unless the bank is mirrored.
	ledger

	// The mutex of the ledger also guards these fields.
	site           *site            // This is the newest cluster.
	opened         chan struct{}    // It is closed while that cluster is open to the programs.
	burst          chan struct{}    // It is closed and replaced to make the programs hurry.
	backup         chan struct{}    // It is closed and replaced just before a backup begins.
	announced      bool             // A backup will begin soon.
	layout         map[string]int32 // It has the number of partitions of each topic.
	outageEnd      time.Time
	hasNewTopicIDs bool // franz-go has then stopped consuming.
	lines          []string
	outcomes       map[string]int
}

var errFinished = errors.New("the run has finished")

// playBank runs a seed in virtual time, and returns the first violation.
func playBank(t *testing.T, seed uint64, run func(*bank)) (b *bank, err error) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		b = &bank{
			seed: seed, random: rand.New(rand.NewPCG(seed, 0)), bucket: vfs.NewMem(), outcomes: map[string]int{},
			closing: make(chan struct{}), opened: make(chan struct{}), burst: make(chan struct{}),
			backup: make(chan struct{}),
		}
		b.ctx, b.fail = context.WithCancelCause(ctx)
		b.ledger.init()
		b.limit = time.AfterFunc(patience, func() { b.fail(context.DeadlineExceeded) })
		b.fail(catch(func() { run(b) }))
		b.running.Wait()
		if err = context.Cause(b.ctx); err == errFinished {
			err = nil
		}
		err = errors.Join(err, catch(b.site.destroy), catch(b.standby.destroy))
		time.Sleep(patience) // Virtual time ends with this function, and goroutines that sleep would never end.
	})
	return b, err
}

// found starts the first cluster, with its topics and a schema.
func (b *bank) found(prepare ...func(*site)) {
	b.tiered = map[string]bool{archiveTopic: true}
	for _, name := range []string{branchTopic, ordersTopic, checkedTopic, settledTopic, copiesTopic} {
		b.tiered[name] = chance(b.random, 50)
	}
	b.startSite(prepare...).createTopics()
	must(persist(b.ctx, func() error {
		_, err := b.site.register(b.random, "first")
		return err
	}))
}

func (b *bank) run() {
	b.found()
	b.open()
	finish := b.startPrograms()
	for remaining := choose(b.random, 1, 1, 1, 1, 1, 2); remaining > 0; remaining-- {
		lost := b.site
		lost.live()
		if whole := b.startSite().restore(lost, remaining == 1); !whole {
			b.fail(errFinished)
			return
		}
		b.open()
	}
	b.hurry()
	sleep(b.ctx, between(b.random, 100*time.Millisecond, 500*time.Millisecond))
	b.logf("the programs finish")
	finish()
	b.fail(errFinished)
}

// spawn runs a function in the background, and ends the run if it fails. It closes the channel afterwards.
func (b *bank) spawn(f func(*rand.Rand)) <-chan struct{} {
	random, done := rand.New(rand.NewPCG(b.seed, b.random.Uint64())), make(chan struct{})
	b.running.Go(func() {
		defer close(done)
		if err := catch(func() { f(random) }); err != nil {
			b.fail(err)
		}
	})
	return done
}

// open lets the programs use the newest cluster.
func (b *bank) open() {
	b.mu.Lock()
	defer b.mu.Unlock()
	close(b.opened)
}

// serving waits until a cluster is open to the programs. Its context ends when it is lost.
func (b *bank) serving() *site {
	b.mu.Lock()
	opened := b.opened
	b.mu.Unlock()
	select {
	case <-opened:
	case <-b.ctx.Done():
		must(b.ctx.Err())
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.site
}

// awaitOutage holds up a client during a long outage. Hours of refused connections would take real minutes.
func (b *bank) awaitOutage(ctx context.Context) {
	var end time.Time
	b.locked(func() { end = b.outageEnd })
	sleep(ctx, time.Until(end))
}

// hurry makes every program take a few steps without a pause. The programs are idle most of the time.
func (b *bank) hurry() {
	b.mu.Lock()
	defer b.mu.Unlock()
	close(b.burst)
	b.burst = make(chan struct{})
}

// announceBackup gives the programs time to prepare transactions, most of which they commit while the backup
// takes its cut. By chance alone, few cuts would fall between the markers of a transaction.
func (b *bank) announceBackup(ctx context.Context, random *rand.Rand) {
	b.locked(func() { b.announced = true })
	b.hurry()
	sleep(ctx, between(random, 200*time.Millisecond, 400*time.Millisecond))
	b.locked(func() {
		close(b.backup)
		b.backup, b.announced = make(chan struct{}), false
	})
}

func (b *bank) partitions(topics ...string) (all []topicPartition) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range topics {
		for index := range b.layout[name] {
			all = append(all, topicPartition{name, index})
		}
	}
	return all
}

func (b *bank) logf(format string, values ...any) {
	line := time.Now().UTC().Format(clockLayout) + " " + fmt.Sprintf(format, values...)
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.lines = append(b.lines, line); *showLogs {
		fmt.Println(line)
	}
}

func (b *bank) count(outcome string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.outcomes[outcome]++
}

// sleep reports whether the duration has passed before the context has ended.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

func isClosed(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

func chance(random *rand.Rand, percent int) bool { return random.IntN(100) < percent }

func choose[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func between(random *rand.Rand, least, most time.Duration) time.Duration {
	return least + time.Duration(random.Int64N(int64(most-least)))
}
