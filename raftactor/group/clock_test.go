package group

import (
	"reflect"
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

func TestClockTicksOnlyTimersThatAreDue(t *testing.T) {
	var clock Clock
	var first, second timer
	var got []any
	log := kit.AddressFor("log", func(m any) { got = append(got, m) })
	first.group.Store(&log)
	second.group.Store(&log)
	tick := func(running bool, want ...any) {
		t.Helper()
		got = nil
		if is := clock.Tick(log); is != running || !reflect.DeepEqual(got, want) {
			t.Fatalf("at %d: got %v and running %t, want %v and %t", clock.now.Load(), got, is, want, running)
		}
	}
	if clock.watch(&first) || clock.Running() {
		t.Fatal("a timer that is not set has started the clock")
	}
	first.due.Store(2)
	second.held.Store(&Send{Group: 7})
	if !clock.watch(&first) || clock.watch(&first) || clock.watch(&second) {
		t.Fatal("want the first timer alone to start the clock")
	}
	tick(true, Send{Group: 7})
	tick(true, Tick{})
	tick(true, Tick{}) // The first may have been lost.
	first.due.Store(0)
	tick(false)
	if first.due.Store(5); !clock.watch(&first) {
		t.Fatal("the clock does not start again")
	}
	tick(true, Tick{})
}
