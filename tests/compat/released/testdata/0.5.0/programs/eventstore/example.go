package eventstore_test

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/persistence"
	"github.com/twmb/franz-go/pkg/kgo"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/eventstore"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/storage/vfs"
)

const patience = 2 * time.Minute

type account struct {
	persistence.Mixin
	balance int64
}

func (a *account) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *wrapperspb.Int32Value: // The event is a deposit.
		sender := c.Sender() // PersistReceive may clear the sender.
		if !a.Recovering() {
			a.PersistReceive(m)
		}
		a.balance += int64(m.Value) // The state changes after PersistReceive.
		if sender != nil {
			c.Send(sender, a.balance)
		}
	case *persistence.RequestSnapshot:
		a.PersistSnapshot(wrapperspb.Int64(a.balance))
	case *wrapperspb.Int64Value: // The snapshot is the balance.
		a.balance = m.Value
	}
}

// An account is stopped after each deposit, and recovers its balance from a snapshot and the later events.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	client, stop := startNode(ctx)
	defer stop()
	store, err := eventstore.Open(ctx, client, eventstore.Options{SnapshotInterval: 3})
	check(err)
	defer store.Close()

	system := newSystem()
	defer system.Shutdown()
	props := actor.PropsFromProducer(func() actor.Actor { return &account{} },
		actor.WithReceiverMiddleware(persistence.Using(store)))
	for _, amount := range []int32{1, 10, 100, 1000, 10000} {
		pid, err := system.Root.SpawnNamed(props, "account-17")
		check(err)
		balance, err := system.Root.RequestFuture(pid, wrapperspb.Int32(amount), patience).Result()
		check(err)
		fmt.Println(balance)
		check(system.Root.StopFuture(pid).Wait())
	}
	// Output:
	// 1
	// 11
	// 111
	// 1111
	// 11111
}

// Two systems run the same account. The one that is behind panics, and its supervisor restarts it.
func Example_conflict() {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	client, stop := startNode(ctx)
	defer stop()
	store, err := eventstore.Open(ctx, client, eventstore.Options{})
	check(err)
	defer store.Close()

	props := actor.PropsFromProducer(func() actor.Actor { return &account{} },
		actor.WithReceiverMiddleware(persistence.Using(store)))
	first, second := newSystem(), newSystem()
	deposit := func(system *actor.ActorSystem, amount int32) {
		fmt.Println(system.Root.RequestFuture(system.NewLocalPID("a"), wrapperspb.Int32(amount), patience).Result())
	}
	for _, system := range []*actor.ActorSystem{first, second} {
		defer system.Shutdown()
		_, err := system.Root.SpawnNamed(props, "a")
		check(err)
		deposit(system, 1)
	}
	first.Root.Send(first.NewLocalPID("a"), wrapperspb.Int32(100)) // This deposit fails with ErrConflict.
	deposit(first, 1)
	// Output:
	// 1 <nil>
	// 2 <nil>
	// 3 <nil>
}

func newSystem() *actor.ActorSystem {
	return actor.NewActorSystem(
		actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
}

// startNode returns a client of a node that has no disk and no port.
func startNode(ctx context.Context) (client *kgo.Client, stop func()) {
	settings, network := config.Default(), memnet.New()
	settings.DataDir, settings.Bind.Kafka, settings.Bind.Metrics = "data", "broker-1:9092", config.Off
	settings.Storage.ReserveBytes, settings.Storage.WALFileBytes = 0, 4<<20
	node, err := broker.Start(ctx, broker.Options{Config: settings, Network: network, FS: vfs.NewMem()})
	check(err)
	client, err = kgo.NewClient(kgo.SeedBrokers("broker-1:9092"), kgo.Dialer(network.DialContext))
	check(err)
	return client, func() {
		client.Close()
		check(node.Stop(ctx))
	}
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}
