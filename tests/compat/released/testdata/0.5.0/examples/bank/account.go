package main

import (
	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/persistence"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/actors/eventstore"
)

func accounts(store *eventstore.Store) *cluster.Kind {
	return cluster.NewKind("account", actor.PropsFromProducer(newAccount,
		actor.WithReceiverMiddleware(eventstore.UsingIdentity(store, cluster.GetClusterIdentity))))
}

// deposits maps receipts to amounts. A request and an event have one entry, and a snapshot has all. A real
// program would generate message types of its own, and forget old receipts.
type deposits = structpb.Struct

// account responds to a deposit with its balance. It knows the receipts, so a deposit may be sent again.
type account struct {
	persistence.Mixin
	balance  int64
	receipts map[string]*structpb.Value
}

func newAccount() actor.Actor { return &account{receipts: map[string]*structpb.Value{}} }

// Receive implements actor.Actor.
func (a *account) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *deposits:
		sender := c.Sender() // PersistReceive may clear the sender.
		for receipt, amount := range m.Fields {
			if !a.Recovering() {
				if a.receipts[receipt] != nil {
					continue
				}
				a.PersistReceive(&deposits{Fields: map[string]*structpb.Value{receipt: amount}})
			}
			a.receipts[receipt] = amount
			a.balance += int64(amount.GetNumberValue())
		}
		if sender != nil {
			c.Send(sender, wrapperspb.Int64(a.balance))
		}
	case *persistence.RequestSnapshot:
		a.PersistSnapshot(&deposits{Fields: a.receipts})
	}
}
