package docs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/persistence"
	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/eventstore"
	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/chroniktest"
)

// These two examples are compiled but not run, because they write to /var/lib.
var _, _ = readmeExample, embeddingExample

func readmeExample(ctx context.Context) error {
	settings := config.Default()
	settings.DataDir = "/var/lib/orders"
	node, err := broker.Start(ctx, broker.Options{Config: settings})
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(node.Addr()), kgo.AllowAutoTopicCreation())
	if err == nil {
		client.Close()
	}
	return errors.Join(err, node.Stop(ctx))
}

func embeddingExample(ctx context.Context, log zerolog.Logger) error {
	settings, network := config.Default(), memnet.New()
	settings.DataDir = "/var/lib/orders"
	settings.Bind.Kafka, settings.Bind.Metrics = "broker-1:9092", config.Off

	node, err := broker.Start(ctx, broker.Options{Config: settings, Log: log, Network: network})
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers("broker-1:9092"), kgo.Dialer(network.DialContext), kgo.AllowAutoTopicCreation())
	if err != nil {
		return errors.Join(err, node.Stop(ctx))
	}
	err = client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("hello")}).FirstErr()
	client.Close()
	return errors.Join(err, node.Stop(ctx))
}

func TestOrders(t *testing.T) {
	b := chroniktest.Start(t)
	client := b.Client(t, kgo.ConsumeTopics("orders"))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // t.Context() has no deadline
	defer cancel()
	client.ProduceSync(ctx, &kgo.Record{Topic: "orders", Value: []byte("hello")})
	fetches := client.PollFetches(ctx)
	if err := fetches.Err(); err != nil {
		t.Fatal(err)
	}
	if got := string(fetches.Records()[0].Value); got != "hello" {
		t.Errorf("got %q", got)
	}
}

func TestOneFaultAfterTheOther(t *testing.T) {
	chroniktest.InVirtualTime(t, func(t *testing.T) {
		b := chroniktest.Start(t, chroniktest.Nodes(3), chroniktest.Topics(1, "orders"))
		client, sent := b.Client(t), new(chroniktest.Ledger)
		write := func(order string) {
			record := &kgo.Record{Topic: "orders", Value: []byte(order)}
			if client.ProduceSync(t.Context(), record).FirstErr() == nil {
				sent.Add(record.Key, record.Value)
			}
		}
		b.On(kmsg.Produce).Topic("orders").DropResponse(1)
		write("retried")
		b.Crash(chroniktest.LeaderOf("orders", 0)).AwaitRestart()
		b.MoveLeader("orders", 0, 2)
		link := b.CutLink(1, 2)
		write("past a broken link")
		link.End()
		b.AssertExactlyOnce(sent, b.Stored("orders"))
	})
}

// The Example of actors/eventstore runs the same actor.
var _ = eventSourcingExample

func eventSourcingExample(ctx context.Context, system *actor.ActorSystem, client *kgo.Client) error {
	store, err := eventstore.Open(ctx, client, eventstore.Options{Topic: "accounts"})
	if err != nil {
		return err
	}
	defer store.Close() // Stop the actors first.
	props := actor.PropsFromProducer(func() actor.Actor { return &account{} },
		actor.WithReceiverMiddleware(persistence.Using(store)))
	pid, err := system.Root.SpawnNamed(props, "account-17")
	if err != nil {
		return err
	}
	return system.Root.StopFuture(pid).Wait()
}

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
