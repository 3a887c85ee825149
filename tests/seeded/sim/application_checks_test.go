package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/producer"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// catchUpTimeout covers a paused application, a stalled child and the session of a dead member in a row.
const catchUpTimeout = 4 * time.Minute

var errBehind = errors.New("the applications do not catch up")

// sendOutcome is what became of one Send.
type sendOutcome struct {
	by    *application
	reply *producer.Sent
}

// stored is a record of an application at its place in a log.
type stored struct {
	partition kafkaclient.Partition
	offset    int64
	key       string
	id        int
}

func storedOf(p kafkaclient.Partition, r *broker.Record) stored {
	text, _, _ := strings.Cut(string(r.Value), "|")
	id, err := strconv.Atoi(text)
	if err != nil {
		panic(fmt.Sprintf("BUG: got %q at offset %d of %s, want a record that was sent", text, r.Offset, p))
	}
	return stored{p, r.Offset, string(r.Key), id}
}

// outputKey is the key of the record's copy. It includes the partition, because a key moves and loses its
// order when a topic gets more partitions.
func (r stored) outputKey() string { return r.key + "/" + strconv.Itoa(int(r.partition.Index)) }

func (l *applications) onSent(m producer.Sent) {
	if before := l.sends[m.Token].reply; before != nil {
		l.world.violate("a Send has two replies: %+v and %+v", *before, m)
	}
	l.sends[m.Token].reply = &m
	switch code := codeOf(m.Err); {
	case m.Err == nil:
		l.world.ledger.counts.idempotent++
	case code == protocol.OutOfOrderSequenceNumber:
		l.world.violate("a producer has lost its sequence: %v", m.Err)
	case mayBeStored(m.Err), errors.Is(m.Err, producer.ErrBufferFull), code == protocol.MessageTooLarge:
	default:
		l.world.violate("a Send fails without a reason: %v", m.Err)
	}
}

func mayBeStored(err error) bool {
	return err == nil || errors.Is(err, producer.ErrTimeout) || kit.IsGone(err)
}

func (l *applications) onProcessed(r stored) {
	l.world.ledger.counts.read++
	if !l.seen[r] {
		l.seen[r], l.processed[r.partition] = true, append(l.processed[r.partition], r)
	}
}

// checkReplies checks that an application that has drained has the reply to each Send.
func (l *applications) checkReplies(a *application) {
	if id := slices.Index(l.sends, sendOutcome{by: a}); id >= 0 {
		l.world.violate("%s has drained, and Send %d has no reply", a.name, id)
	}
}

// checkEnd waits until the groups have caught up, and checks that each producer and all groups still take new
// records. It then drains the applications, and checks the logs again.
func (l *applications) checkEnd() {
	w := l.world
	l.catchUp()
	w.must("an application runs", func() bool { return len(l.running) > 0 })
	for _, a := range slices.Clone(l.running) {
		l.probe(a)
	}
	l.catchUp()
	l.ending = true
	for _, a := range l.running {
		a.root.Tell(kafkaclient.Drain{Within: 5 * time.Second})
	}
	w.must("all applications have drained", func() bool { return len(l.running) == 0 })
	if err := l.compareLogs(); err != nil {
		w.violate("after the applications have drained: %v", err)
	}
}

// probe sends records with several keys until all of one round are acknowledged. The first rounds may meet
// connections that broke during the faults.
func (l *applications) probe(a *application) {
	const keys, rounds = 8, 20
	w := l.world
	for range rounds {
		w.must(a.name+" has resumed", func() bool { return !a.process.frozen && len(w.scheduler.ready) == 0 })
		if a.draining {
			return
		}
		first := len(l.sends)
		for key := range keys {
			a.send(key, 0)
		}
		w.must(a.name+" has its replies", func() bool {
			return a.process.dead || !slices.Contains(l.sends[first:], sendOutcome{by: a})
		})
		failed := func(one sendOutcome) bool { return one.reply.Err != nil }
		if w.broken != nil || a.process.dead || !slices.ContainsFunc(l.sends[first:], failed) {
			return
		}
		w.pass(time.Second)
	}
	w.violate("%s cannot write though nothing is wrong any more", a.name)
}

// catchUp waits until the logs agree with the history. Only errBehind can go away with time.
func (l *applications) catchUp() {
	w := l.world
	deadline := w.scheduler.now.Add(catchUpTimeout)
	for w.pass(time.Second); w.broken == nil; w.pass(5 * time.Second) {
		err := l.compareLogs()
		if err == nil {
			return
		}
		if !errors.Is(err, errBehind) || w.scheduler.now.After(deadline) {
			w.violate("%v", err)
		}
	}
}

// compareLogs returns the first difference between the logs and the history of the applications.
func (l *applications) compareLogs() error {
	for id, one := range l.sends {
		if one.reply == nil && !one.by.process.dead {
			return fmt.Errorf("%w: Send %d of %s has no reply", errBehind, id, one.by.name)
		}
	}
	// The groups are still running, so each copy is read before its original.
	output, middle, input := l.read(outputTopic), l.read(middleTopic), l.read(inputTopic)
	return cmp.Or(l.compareSends(input), compareCopy(input, middle), compareCopy(middle, output),
		l.compareProcessed(slices.Concat(input, middle)), l.compareJobs(middle))
}

// read returns the committed records of a topic, one partition after the other.
func (l *applications) read(topic string) (all []stored) {
	w := l.world
	if w.broken != nil || w.image.Topic(topic) == nil {
		return nil
	}
	for i := range int32(len(w.image.Topic(topic).Partitions)) {
		w.readToEnd(&caller{world: w, name: "end"}, history.Place{Topic: topic, Partition: i},
			func(r *broker.Record) {
				// A transaction marker is acquired like a record. If sessions are lost at each of its deliveries,
				// it gets a dead letter without content.
				if topic != deadLetterTopic || r.Value != nil {
					all = append(all, storedOf(kafkaclient.Partition{Topic: topic, Index: i}, r))
				}
			})
	}
	return all
}

func (l *applications) compareSends(input []stored) error {
	byID, last := map[int]stored{}, map[string]int{}
	for _, r := range input {
		if first, twice := byID[r.id]; twice {
			return fmt.Errorf("a Send is stored twice: %+v and %+v", first, r)
		}
		if r.id < last[r.outputKey()] {
			return fmt.Errorf("%+v is stored after Send %d of the same key", r, last[r.outputKey()])
		}
		byID[r.id], last[r.outputKey()] = r, r.id
	}
	for id, one := range l.sends {
		switch r, found := byID[id]; {
		case one.reply == nil:
		case found && !mayBeStored(one.reply.Err):
			return fmt.Errorf("%+v is stored, although its Send has failed: %w", r, one.reply.Err)
		case one.reply.Err != nil:
		case !found || r.partition.Index != one.reply.Partition || r.offset != one.reply.Offset:
			return fmt.Errorf("the reply is %+v, and the log has %+v", *one.reply, r)
		}
	}
	return nil
}

// compareCopy checks that each key has the same records in both topics, in the same order.
func compareCopy(from, to []stored) error {
	want := map[string][]stored{}
	for _, r := range from {
		want[r.outputKey()] = append(want[r.outputKey()], r)
	}
	for _, r := range to {
		next := want[r.key]
		if len(next) == 0 || next[0].id != r.id {
			return fmt.Errorf("exactly once: got %+v, want the copy of %+v", r, next[:min(len(next), 1)])
		}
		want[r.key] = next[1:]
	}
	for _, left := range kit.InOrder(want) {
		if len(left) > 0 {
			return fmt.Errorf("%w: exactly once: %+v has no copy", errBehind, left[0])
		}
	}
	return nil
}

// compareProcessed checks that the at-least-once group has processed just the committed records, and each
// for the first time in the order of its log.
func (l *applications) compareProcessed(committed []stored) error {
	next := map[kafkaclient.Partition]int{}
	for _, r := range committed {
		switch got := l.processed[r.partition][next[r.partition]:]; {
		case len(got) == 0:
			return fmt.Errorf("%w: at least once: %+v was not processed", errBehind, r)
		case got[0] != r:
			return fmt.Errorf("at least once: got %+v, want %+v", got[0], r)
		}
		next[r.partition]++
	}
	if len(l.seen) != len(committed) {
		return fmt.Errorf("%w: %d records were processed, of %d", errBehind, len(l.seen), len(committed))
	}
	return nil
}
