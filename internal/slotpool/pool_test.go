package slotpool

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestClientsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := NewPool(2)
		first, tickets := pool.TryAcquire(), map[string]*Ticket{}
		var order []string
		for _, name := range []string{"a1", "a2", "a3", "b1", "c1", "b2"} {
			tickets[name] = pool.Enqueue(name[:1], func() { order = append(order, name) })
		}
		if pool.TryAcquire() != nil || !pool.IsContended() || tickets["a1"].IsGranted() {
			t.Fatal("a second slot was granted")
		}
		tickets["c1"].Release()
		first.Release()
		for i := 0; i < len(order); i++ {
			tickets[order[i]].Release()
			tickets[order[i]].Release()
		}
		if got := fmt.Sprint(order); got != "[a1 b1 a2 b2 a3]" || len(pool.held)+len(pool.clients) > 0 {
			t.Errorf("got the order %s, %d held slots and %d clients", got, len(pool.held), len(pool.clients))
		}
	})
}

func TestWorkThatWaitsOrHangsDoesNotStopTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool, begun := NewPool(2), time.Now()
		for i, want := range []time.Duration{0, computeTime, 2 * computeTime, 3 * computeTime, hangTime} {
			if _, err := pool.Await(t.Context(), "a"); err != nil || time.Since(begun) != want {
				t.Errorf("slot %d: got %v after %v, want it after %v", i, err, time.Since(begun), want)
			}
		}
		ctx, cancel := context.WithTimeout(t.Context(), computeTime/2)
		defer cancel()
		if _, err := pool.Await(ctx, "a"); err == nil || pool.IsContended() {
			t.Errorf("got %v, want the end of the wait and of its ticket", err)
		}
	})
}
