package sim

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/tests/harness/txn/history"
)

// TestAFirstCopyGoesOnAfterPowerLoss: a node that has lost its disk copies a partition anew, and loses power
// half-way, at any moment or when the copy has stood still for a while. What was durable then is not copied again.
func TestAFirstCopyGoesOnAfterPowerLoss(t *testing.T) {
	const batches, size = 12, 700 << 10
	for seed := range uint64(6) {
		rests := seed%2 == 0
		tell(t, simulate(t, options{seed: seed, nodes: 3, topics: ordinaryTopics, length: time.Second, calm: true, atEnd: func(w *world) {
			w.fill(batches, size)
			n := w.nodes[2]
			n.wipe()
			n.start()
			before := w.wire.copied
			w.await(recoveryTimeout, func() bool { return w.wire.copied-before > batches*size/2 })
			if rests {
				w.nemesis.block(w.nodes[0], n)
				w.nemesis.block(w.nodes[1], n)
				w.pass(time.Second)
				w.nemesis.unblock()
			}
			n.crash("half-way")
			n.start()
			before = w.wire.copied
			if !w.await(recoveryTimeout, w.serving) {
				w.violate("node 3 does not come back: %s", w.describe())
				return
			}
			replicas := w.checkInSync(&caller{world: w, name: "end"})
			w.checkReplicas(replicas, map[history.Place]int64{w.places[0]: math.MaxInt64, w.places[1]: math.MaxInt64})
			if again := w.wire.copied - before; again == 0 || rests && again > batches*size*2/3 {
				w.violate("copied %d bytes of %d after the power was back, want about half", again, batches*size)
			}
		}}))
	}
}

// fill writes batches to the first partition, one after the other.
func (w *world) fill(batches, size int) {
	c := &caller{world: w, name: "filler"}
	left := batches
	var write func()
	write = func() {
		c.ask(c.node(w.places[0]), func(replyTo kit.Address) any {
			v := history.Value{Writer: c.name, Number: int64(left)}
			record := broker.Record{Value: []byte(v.String() + "|" + strings.Repeat("x", size))}
			return broker.Produce{Topic: w.places[0].Topic, Records: []broker.Record{record}, ReplyTo: replyTo}
		}, func(message any, err error) {
			if m, is := message.(broker.Produced); err == nil && is && m.Err == nil {
				left--
			}
			if left > 0 {
				c.again(write)
			}
		})
	}
	write()
	if !w.await(recoveryTimeout, func() bool { return left == 0 }) {
		w.violate("the partition cannot be filled")
	}
}
