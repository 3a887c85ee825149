package embedding

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/chroniktest"
)

// TestChaos runs an application on four embedded nodes, so that a leader move also moves a replica. Each
// process sends orders, consumes them at least once, and copies them to invoices exactly once.
// CHRONIKTEST_SEEDS selects further seeds.
func TestChaos(t *testing.T) {
	chroniktest.Chaos(t, func(t *testing.T, b *chroniktest.Broker) {
		var acknowledged, consumed chroniktest.Ledger
		var runs, batches atomic.Int64
		child := func(handle func(broker.Batch) broker.Done) func(broker.Partition) *actor.Props {
			return func(broker.Partition) *actor.Props {
				return actor.PropsFromFunc(func(c actor.Context) {
					if batch, is := c.Message().(broker.Batch); is {
						n := batches.Add(1)
						if time.Sleep(time.Duration(n%4) * 100 * time.Millisecond); n%29 == 0 && b.UnderChaos() {
							panic("before Done")
						}
						c.Respond(handle(batch))
					}
				})
			}
		}
		b.Embed(func(p *chroniktest.Process) error {
			kafka := p.Spawn(p.Kafka())
			p.Spawn(broker.Group(kafka, broker.GroupOptions{
				Name: "billing", Topics: billing.Topics, Child: child(func(batch broker.Batch) broker.Done {
					for _, order := range batch.Records {
						if p.Context().Err() == nil {
							consumed.Add(order.Key, order.Value)
						}
					}
					return batch.Done()
				}),
			}))
			p.Spawn(broker.Group(kafka, broker.GroupOptions{
				Name: "copier", Topics: billing.Topics, ExactlyOnce: true,
				Child: child(func(batch broker.Batch) broker.Done { return forward(batch, "invoices") }),
			}))
			sendOrders(b, p, kafka, runs.Add(1), &acknowledged)
			return nil
		})
		b.AssertExactlyOnce(&acknowledged, b.Stored("orders"))
		b.AssertExactlyOnce(b.Stored("orders"), b.Stored("invoices"))
		b.AssertNoneLost(b.Stored("orders"), &consumed)
		b.AssertOrderByKey(b.Stored("orders"), &consumed)
	}, chroniktest.Nodes(4), chroniktest.Topics(4, "orders", "invoices"), chroniktest.Seeds(1))
}

// sendOrders sends ascending numbers with keys that no other run uses, and does not wait for the replies.
func sendOrders(b *chroniktest.Broker, p *chroniktest.Process, kafka *actor.PID, run int64, acknowledged *chroniktest.Ledger) {
	const keys = 6
	order := func(n uint64) broker.Send {
		return broker.Send{Topic: "orders", Key: fmt.Append(nil, run, n%keys), Value: fmt.Append(nil, n), Token: n}
	}
	replies := p.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		if sent, is := c.Message().(broker.Sent); is && sent.Err == nil {
			acknowledged.Add(order(sent.Token).Key, order(sent.Token).Value)
		}
	}))
	for n := uint64(0); b.UnderChaos() && p.Context().Err() == nil; n++ {
		if p.System().Root.RequestWithCustomSender(kafka, order(n), replies); n%keys == 0 {
			time.Sleep(time.Second)
		}
	}
}
