package sim

import (
	"fmt"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// plain is a non-idempotent producer. It sends each batch once and does not wait. An unacknowledged batch may
// or may not be stored.
type plain struct {
	caller
	number int
	open   int
}

func newPlain(w *world, i int) client {
	return &plain{caller: caller{world: w, name: fmt.Sprintf("plain-%d", i)}}
}

func (p *plain) begin() {
	p.world.scheduler.after(p.world.idle(4*time.Second), func() {
		if !p.over {
			p.send()
			p.begin()
		}
	})
}

func (p *plain) send() {
	w := p.world
	place := w.places[w.scheduler.random.IntN(len(w.places))]
	count := 1 + w.scheduler.random.IntN(3)
	p.number++
	writer := fmt.Sprintf("%s.%d", p.name, p.number) // which orders nothing: attempts may overtake each other
	one := w.ledger.transaction()
	var records []broker.Record
	for i := range count {
		v := history.Value{Writer: writer, Number: int64(i)}
		one.Writes = append(one.Writes, history.Write{
			Place: place, Value: v, Offset: history.Unknown,
		})
		records = append(records, broker.Record{Value: w.pad(v)})
	}
	p.open++
	p.ask(p.node(place), func(replyTo kit.Address) any {
		return broker.Produce{Topic: place.Topic, Partition: place.Partition, Records: records, ReplyTo: replyTo}
	}, func(message any, err error) {
		p.open--
		m, is := message.(broker.Produced)
		if err != nil || !is || m.Err != nil {
			return
		}
		w.ledger.counts.plain++
		one.Outcome = history.Committed
		for i := range one.Writes {
			one.Writes[i].Offset = m.BaseOffset + int64(i)
		}
	})
}

func (p *plain) done() bool { return p.open == 0 }

func (p *plain) waits() string { return p.name + " waits for answers" }
