package sim

import (
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// idempotent is an idempotent producer for one partition, with up to window batches in flight. It retries
// unacknowledged batches in order and with their original sequence numbers. Each record must be stored
// exactly once.
type idempotent struct {
	caller
	place    history.Place
	id       int64 // -1: not known yet
	epoch    int16
	sequence int32
	number   int64
	open     []*sending // not acknowledged, in order
	flying   int
	to       int32    // who gets all of them; 0: nobody yet
	process  *process // of that node, when it got the last one
	losses   int      // how often the only copy was taken
	failed   bool     // something was not acknowledged: wait for all answers and begin again
}

// sending is a batch of one record.
type sending struct {
	sequence int32
	value    history.Value
	record   *history.Transaction
	acked    bool
	flying   bool
	tries    int
}

// window is less than the number of batches that a broker remembers of a producer, 5.
const window = 4

func newIdempotent(w *world, i int) client {
	return &idempotent{
		caller: caller{world: w, name: fmt.Sprintf("idempotent-%d", i)}, id: -1, place: w.places[i%len(w.places)],
	}
}

func (p *idempotent) begin() {
	p.initialize()
	p.tick()
}

// initialize asks for an id.
func (p *idempotent) initialize() {
	losses := p.losses
	r := kmsg.NewPtrInitProducerIDRequest()
	r.TransactionTimeoutMillis = 60_000
	r.SetVersion(4)
	p.request(p.anyNode(), r, func(body kmsg.Response, err error) {
		if losses != p.losses || p.id >= 0 {
			return
		}
		if err == nil && body.(*kmsg.InitProducerIDResponse).ErrorCode == 0 {
			m := body.(*kmsg.InitProducerIDResponse)
			p.id, p.epoch = m.ProducerID, m.ProducerEpoch
			return
		}
		p.again(p.initialize)
	})
}

// lose begins anew, as another writer, when the only copy is gone, and with it what was known of the producer.
func (p *idempotent) lose(place history.Place) {
	if place != p.place {
		return
	}
	p.losses++
	p.id, p.sequence, p.number, p.to, p.process = -1, 0, 0, 0, nil
	p.open, p.flying, p.failed = nil, 0, false
	p.initialize()
}

func (p *idempotent) writer() string {
	if p.losses == 0 {
		return p.name
	}
	return fmt.Sprintf("%s.%d", p.name, p.losses)
}

// tick makes the next record now and then, several at once sometimes.
func (p *idempotent) tick() {
	s := p.world.scheduler
	s.after(p.world.idle(3*time.Second), func() {
		if p.over {
			return
		}
		for range 1 + s.random.IntN(3) {
			p.write()
		}
		p.tick()
	})
}

func (p *idempotent) write() {
	if p.id < 0 || len(p.open) >= window {
		return
	}
	v := history.Value{Writer: p.writer(), Number: p.number}
	one := &sending{sequence: p.sequence, value: v, record: p.world.ledger.transaction()}
	one.record.Writes = []history.Write{{
		Place: p.place, Value: v, Offset: history.Unknown,
	}}
	p.number++
	p.sequence++
	p.open = append(p.open, one)
	if !p.failed {
		p.send(one)
	}
}

// send keeps sending to the same process until a batch fails. Batches sent to two nodes could overtake each
// other, and a connection does not survive a restart.
func (p *idempotent) send(one *sending) {
	if p.to == 0 {
		p.to = p.node(p.place)
	}
	process := p.world.nodes[p.to-1].process
	if p.flying > 0 && process != p.process {
		p.failed = true // to be sent again with those on their way
		return
	}
	p.process = process
	p.flying++
	one.tries++
	one.flying = true
	losses := p.losses
	p.ask(p.to, func(replyTo kit.Address) any {
		return broker.Produce{
			Topic: p.place.Topic, Partition: p.place.Partition, ReplyTo: replyTo,
			Records:  []broker.Record{{Value: p.world.pad(one.value)}},
			Producer: &broker.Producer{ID: p.id, Epoch: p.epoch, Sequence: one.sequence},
		}
	}, func(message any, err error) {
		if losses != p.losses {
			return
		}
		if p.flying--; p.flying == 0 {
			p.process = nil // who has crashed is not to stay in memory
		}
		one.flying = false
		m, is := message.(broker.Produced)
		if err == nil && is {
			err = m.Err
		}
		p.answered(one, m.BaseOffset, err)
	})
}

func (p *idempotent) answered(one *sending, offset int64, err error) {
	switch code := codeOf(err); {
	case err == nil || code == protocol.DuplicateSequenceNumber:
		if !one.acked {
			one.acked = true
			one.record.Outcome = history.Committed
			p.world.ledger.counts.idempotent++
			if one.tries > 1 {
				p.world.ledger.counts.repeated++
			}
			if err == nil {
				one.record.Writes[0].Offset = offset
			}
		}
		for len(p.open) > 0 && p.open[0].acked {
			p.open = p.open[1:]
		}
	case code == protocol.OutOfOrderSequenceNumber && p.open[0] == one && p.flying == 0 && one.tries > 3:
		p.world.violate("%s: sequence %d is refused, though all before it are acknowledged: %v", p.name, one.sequence, err)
	case code == protocol.UnknownProducerID, code == protocol.InvalidProducerEpoch:
		p.world.violate("%s: its producer is not known any more: %v", p.name, err)
	default:
		p.failed = true
	}
	if p.failed && p.flying == 0 {
		p.again(p.repeat)
	}
}

// repeat sends everything again that is open, to one node so that the order is kept.
func (p *idempotent) repeat() {
	if p.flying > 0 || !p.failed {
		return
	}
	p.failed, p.to = false, 0
	for _, one := range p.open {
		if !one.acked {
			p.send(one)
		}
	}
}

func (p *idempotent) done() bool { return len(p.open) == 0 && p.flying == 0 }

func (p *idempotent) waits() string {
	return fmt.Sprintf("%s has %d batches that are not acknowledged", p.name, len(p.open))
}
