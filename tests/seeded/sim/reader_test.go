package sim

import (
	"fmt"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// reader reads what was committed to one partition, from its beginning on, from whoever leads it.
type reader struct {
	caller
	place   history.Place
	next    int64
	seen    *history.Reader
	marks   map[processID]int64 // the high watermark that each process has reported
	reading bool
	losses  int // how often the only copy was taken
}

// processID identifies a process without keeping it in memory.
type processID struct {
	node   int32
	number int
}

func (l *process) name() processID { return processID{l.node.id, l.number} }

func newReader(w *world, i int) client {
	name := fmt.Sprintf("reader-%d", i)
	return &reader{
		caller: caller{world: w, name: name}, place: w.places[i], marks: map[processID]int64{},
		seen: w.ledger.reader(name, w.places[i]),
	}
}

func (r *reader) begin() { r.read() }

func (r *reader) read() {
	w := r.world
	to := r.node(r.place)
	asked := w.nodes[to-1].process
	r.reading = true
	losses := r.losses
	r.ask(to, func(replyTo kit.Address) any {
		return broker.Fetch{
			Topic: r.place.Topic, Partition: r.place.Partition, Offset: r.next, MinBytes: 1, MaxBytes: 16 << 10,
			Wait: 5 * time.Second, Committed: true, ReplyTo: replyTo,
		}
	}, func(message any, err error) {
		r.reading = false
		m, is := message.(broker.Fetched)
		switch {
		case err != nil || !is || m.Err != nil || losses != r.losses:
			if !r.over {
				r.again(r.read)
			}
			return
		case asked != nil && asked == w.nodes[to-1].process:
			r.mark(asked, m.HighWatermark)
		}
		r.take(m)
		if !r.over {
			w.scheduler.after(w.idle(500*time.Millisecond), r.read)
		}
	})
}

// lose begins anew when the only copy is gone.
func (r *reader) lose(place history.Place) {
	if place == r.place {
		r.losses++
		r.next, r.marks = 0, map[processID]int64{}
		r.seen = r.world.ledger.reader(fmt.Sprintf("%s.%d", r.name, r.losses), place)
	}
}

// mark checks that the high watermark that a node shows only grows.
func (r *reader) mark(l *process, high int64) {
	if before := r.marks[l.name()]; high < before {
		r.world.violate("the high watermark of %s on node %d went back from %d to %d", nameOf(r.place), l.node.id,
			before, high)
	}
	r.marks[l.name()] = high
}

func (r *reader) take(m broker.Fetched) {
	w := r.world
	for i := range m.Records {
		one := &m.Records[i]
		seen, err := seenOf(r.place, one)
		if err != nil {
			w.violate("%s got a record that nobody wrote at %d: %v", r.name, one.Offset, err)
			return
		}
		if one.Offset < r.next {
			w.violate("%s asked for %d and got %d", r.name, r.next, one.Offset)
		}
		r.seen.Seen = append(r.seen.Seen, seen)
		w.ledger.counts.read++
		if w.shareGroup != nil {
			w.shareGroup.see(r.place, one.Offset)
		}
	}
	if m.Next < r.next {
		w.violate("%s is told to go on at %d after %d", r.name, m.Next, r.next)
	}
	r.next = m.Next
}

func seenOf(place history.Place, record *broker.Record) (history.Seen, error) {
	text, _, _ := strings.Cut(string(record.Value), "|")
	v, err := history.Parse(text)
	return history.Seen{Place: place, Offset: record.Offset, Value: v}, err
}

func (r *reader) done() bool { return !r.reading }

func (r *reader) waits() string { return r.name + " waits for an answer" }
