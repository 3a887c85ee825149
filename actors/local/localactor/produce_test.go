//test:race

package localactor_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/local/localactor"
	"github.com/chronik-go/chronik/actors/local/pull"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/requesttest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// eager lets a write actor have its first turn before whoever has spawned it goes on, as another CPU may.
type eager struct{ kittest.Inline }

func (e *eager) Schedule(who kit.Address, turn func()) {
	if strings.HasPrefix(who.Name(), "write-") {
		turn()
		return
	}
	e.Inline.Schedule(who, turn)
}

func (e *eager) Throughput() int { return 100 }

func TestRecordsOfAnUnknownTransactionAreNotProposed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requesttest.New(t, vfs.NewMem())
		b.CreateTopic("orders", 1, nil)
		system := kit.NewSystem(kit.SystemConfig{Dispatcher: &eager{}})
		defer system.Shutdown()
		caller := kittest.NewProbe(system, "caller")
		system.Spawn("local", localactor.Spec(localactor.Options{
			Env: b.Env, Sessions: fetch.NewSessions(0, 1), Budget: kit.NewBudget(1 << 20), Listener: "test", Log: zerolog.Nop(),
		})).Tell(local.Produce{
			Topic: "orders", Records: []pull.Record{{Value: []byte("v")}}, ReplyTo: caller.Address,
			Producer: &local.Producer{ID: 7, TransactionalID: "payments"}, // whose coordinator is not known
		})
		if got := kittest.Expect[local.Produced](t, caller, kittest.Deadline); got.Err == nil {
			t.Error("got the records taken, want them refused without a coordinator")
		}
		if got := b.Cores["orders-0"].Proposals.Load(); got > 0 {
			t.Errorf("%d appends were proposed though nobody has verified them", got)
		}
	})
}

// TestNoCallerWaitsLongerThanTheNodeAllows: a client of the network may, one of this process may not.
func TestNoCallerWaitsLongerThanTheNodeAllows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := requesttest.New(t, vfs.NewMem())
		b.CreateTopic("orders", 1, nil)
		b.Cores["orders-0"].Hold.Store(true) // no majority
		system := kit.NewSystem(kit.SystemConfig{})
		defer system.Shutdown()
		caller := kittest.NewProbe(system, "caller")
		begun := time.Now()
		system.Spawn("local", localactor.Spec(localactor.Options{
			Env: b.Env, Sessions: fetch.NewSessions(0, 1), Budget: kit.NewBudget(1 << 20), Listener: "test",
			Log: zerolog.Nop(),
		})).Tell(local.Produce{
			Topic: "orders", Records: []pull.Record{{Value: []byte("v")}}, ReplyTo: caller.Address, Timeout: time.Hour,
		})
		got := kittest.Expect[local.Produced](t, caller, 2*time.Hour)
		took, most := time.Since(begun), b.Env.Settings.ProduceTimeout
		if got.Err == nil || took < most || took > most+time.Second {
			t.Errorf("got %v after %v, want an error after %v", got.Err, took, most)
		}
	})
}
