package embedding

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/persistence"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/eventstore"
)

// textActor appends each string that it receives to its persistent text, and responds with the whole text.
type textActor struct {
	persistence.Mixin
	text string
}

func (a *textActor) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case string:
		sender := c.Sender() // PersistReceive may clear the sender.
		a.PersistReceive(wrapperspb.String(m))
		a.text += m
		c.Send(sender, a.text)
	case *persistence.RequestSnapshot:
		a.PersistSnapshot(wrapperspb.Bytes([]byte(a.text)))
	case *wrapperspb.BytesValue:
		a.text = string(m.Value)
	case *wrapperspb.StringValue:
		a.text += m.Value
	}
}

// The actors move from node to node, and the first node stops when they have left it.
func TestPersistentActorsRecoverAtOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const letters = "abcdefghijkl"
		for node, p := range startCluster(t, 3) {
			client := p.client()
			store, err := eventstore.Open(t.Context(), client, eventstore.Options{Partitions: 3, SnapshotInterval: 3})
			must(t, err)
			t.Cleanup(store.Close)
			client.Close() // The store has a client of its own.
			props := actor.PropsFromProducer(func() actor.Actor { return new(textActor) },
				actor.WithReceiverMiddleware(persistence.Using(store)))
			for n := 1; n <= 6; n++ {
				pid, err := p.system.Root.SpawnNamed(props, fmt.Sprint("text$", n))
				must(t, err)
				want := ""
				for i, letter := range letters[:4*node+4] {
					event := strings.Repeat(string(letter), n)
					if want += event; i < 4*node {
						continue // An earlier node has written this event.
					}
					if got := ask[string](p, pid, event); got != want {
						t.Fatalf("%s at node %d has %q, want %q", pid.Id, node+1, got, want)
					}
				}
				must(t, p.system.Root.StopFuture(pid).Wait())
			}
			if node == 0 {
				must(t, p.system.Root.StopFuture(p.kafka).Wait())
			}
		}
	})
}

// recordCounter counts the records of its partition. Each event is an offset, so a batch may come again.
type recordCounter struct {
	persistence.Mixin
	count, next int64
	onBatch     func(partition broker.Partition, count int64)
}

func (a *recordCounter) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *wrapperspb.Int64Value:
		a.count, a.next = a.count+1, m.Value+1
	case broker.Batch:
		sender := c.Sender() // PersistReceive may clear the sender.
		for _, r := range m.Records {
			if offset := int64(r.Offset); offset >= a.next {
				a.PersistReceive(wrapperspb.Int64(offset))
				a.count, a.next = a.count+1, offset+1
			}
		}
		a.onBatch(m.Partition, a.count)
		c.Send(sender, m.Done())
	}
}

// The group moves to another process in each round, and a child panics after it has stored a batch.
func TestChildrenOfAGroupPersistByPartition(t *testing.T) {
	for _, spawn := range []string{"with an id", "with a fixed name"} {
		t.Run(spawn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				programs := startCluster(t, 3, broker.WithTopic("orders", 2))
				for round, p := range programs {
					store, err := eventstore.Open(t.Context(), p.client(), eventstore.Options{Partitions: 1})
					must(t, err)
					t.Cleanup(store.Close)
					var mu sync.Mutex
					counts, crashed := map[broker.Partition]int64{}, false
					onBatch := func(partition broker.Partition, count int64) {
						mu.Lock()
						defer mu.Unlock()
						if !crashed {
							crashed = true
							panic("the child crashes before its Done")
						}
						counts[partition] = count
					}
					props := broker.Group(p.kafka, broker.GroupOptions{
						Name: "billing", Topics: []string{"orders"}, MaxRecords: 7,
						Child: func(partition broker.Partition) *actor.Props {
							var provider persistence.Provider = store
							if spawn == "with an id" {
								provider = store.WithID(fmt.Sprint("billing/", partition.Topic, "/", partition.Index))
							}
							return actor.PropsFromProducer(func() actor.Actor { return &recordCounter{onBatch: onBatch} },
								actor.WithReceiverMiddleware(persistence.Using(provider)))
						},
					})
					name := "billing"
					if spawn == "with an id" {
						name = fmt.Sprint("billing$", round+1)
					}
					group, err := p.system.Root.SpawnNamed(props, name)
					must(t, err)
					p.sendNumbers("orders", 50*round, 50*round+50)
					eventually(t, "the children have counted the records of all rounds", func() bool {
						mu.Lock()
						defer mu.Unlock()
						total := int64(0)
						for _, count := range counts {
							total += count
						}
						return total == int64(50*round+50)
					})
					must(t, ask[broker.Stopped](p, group, broker.Stop{}).Err)

					// Stored histories depend on the path of a child.
					names, err := store.Names()
					must(t, err)
					want := "billing/group/member/partition-orders-0/child/actor"
					if spawn == "with an id" {
						want = "billing/orders/0"
					}
					if len(names) != 2 || names[0] != want {
						t.Fatalf("the store has the histories %q, want two like %q", names, want)
					}
				}
			})
		})
	}
}

// The child that replaces a blocked one has another PID, because the blocked one still has its name.
func TestTheReplacementOfABlockedChildContinuesItsHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1, broker.WithTopic("orders", 1))[0]
		store, err := eventstore.Open(t.Context(), p.client(), eventstore.Options{Partitions: 1})
		must(t, err)
		t.Cleanup(store.Close)
		var batches, counted atomic.Int64
		release := make(chan struct{})
		defer close(release)
		onBatch := func(_ broker.Partition, count int64) {
			if batches.Add(1) == 2 {
				<-release
				return
			}
			counted.Store(count)
		}
		child := actor.PropsFromProducer(func() actor.Actor { return &recordCounter{onBatch: onBatch} },
			actor.WithReceiverMiddleware(persistence.Using(store)))
		p.sendNumbers("orders", 0, 3)
		_, err = p.system.Root.SpawnNamed(broker.Group(p.kafka, broker.GroupOptions{
			Name: "billing", Topics: []string{"orders"}, MaxRecords: 1, BatchTimeout: time.Second,
			Child: func(broker.Partition) *actor.Props { return child },
		}), "billing")
		must(t, err)
		eventually(t, "the replacement has counted all records", func() bool { return counted.Load() == 3 })
		if names, err := store.Names(); err != nil || len(names) != 1 {
			t.Errorf("the store has the histories %q (%v), want one", names, err)
		}
	})
}

func TestChildrenWithGeneratedNamesAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := startCluster(t, 1, broker.WithTopic("orders", 1))[0]
		store, err := eventstore.Open(t.Context(), p.client(), eventstore.Options{Partitions: 1, Logger: p.system.Logger()})
		must(t, err)
		t.Cleanup(store.Close)
		p.sendNumbers("orders", 0, 1)
		child := actor.PropsFromProducer(func() actor.Actor { return new(recordCounter) },
			actor.WithReceiverMiddleware(persistence.Using(store)))
		group := p.system.Root.Spawn(broker.Group(p.kafka, broker.GroupOptions{
			Name: "billing", Topics: []string{"orders"}, Child: func(broker.Partition) *actor.Props { return child },
		}))
		workers, err := p.system.Root.SpawnNamed(broker.Workers(p.kafka, broker.WorkerOptions{
			Name: "mail", Topics: []string{"orders"}, Count: 1, Worker: child,
		}), "mail")
		must(t, err)
		for _, parent := range []*actor.PID{group, workers} {
			eventually(t, "the log names a child of "+parent.Id, func() bool {
				return strings.Contains(p.log.String(), `needs a persistence id" actor=`+parent.Id+"/")
			})
			p.system.Root.Stop(parent)
		}
		if names, err := store.Names(); err != nil || len(names) > 0 {
			t.Errorf("the store has the histories %q (%v)", names, err)
		}
	})
}
