package eventstore

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/chronik-go/chronik/chroniktest"
)

// Each prefix of a sequence is also what a crash between two calls leaves.
func TestNoOrderOfDeletionsLosesState(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		stores := []*Store{open(t, b, Options{Partitions: 1}), open(t, b, Options{})}
		seed := rand.Uint64()
		t.Log("seed", seed)
		var erasures int
		for history := range uint64(60) {
			random, name := rand.New(rand.NewPCG(seed, history)), fmt.Sprint(history)
			var want, calls []string
			snapshot, deleted := none, 0
			for step := range 15 {
				j := recoverJournal(stores[random.IntN(2)], name)
				through := []int{-1, 0, snapshot - 1, snapshot, len(want) - 1, len(want), math.MaxInt}[random.IntN(7)]
				call := []string{"event", "event", "snapshot", "DeleteEvents", "DeleteSnapshots"}[random.IntN(5)]
				calls = append(calls, fmt.Sprint(call, " ", through))
				err := try(func() {
					switch call {
					case "event":
						want = j.add(fmt.Sprint(step)).events
					case "snapshot":
						at := min(max(through, snapshot, 0), len(want))
						j.PersistSnapshot(name, at, wrapperspb.String(strings.Join(want[:at], " ")))
						snapshot = at
					case "DeleteEvents":
						j.DeleteEvents(name, through)
						deleted = max(deleted, min(through, len(want)-1)+1)
					case "DeleteSnapshots":
						if j.DeleteSnapshots(name, through); snapshot <= through {
							snapshot = none
						}
					}
				})
				if err != nil {
					t.Fatalf("after %q: %v", calls, err)
				}
				got := recoverJournal(stores[random.IntN(2)], name).events
				if snapshot == none && deleted > 0 && deleted == len(want) {
					want, deleted, erasures = nil, 0, erasures+1
				}
				if !slices.Equal(got, want) {
					t.Fatalf("after %q: recovered %q, want %q", calls, got, want)
				}
			}
			halves := []func(string, int){stores[0].GetState().DeleteEvents, stores[1].GetState().DeleteSnapshots}
			halves[history%2](name, math.MaxInt)
			if got := recoverJournal(stores[0], name).events; len(got) > 0 && !slices.Equal(got, want) {
				t.Fatalf("after %q and half an erasure: recovered %q, want %q or nothing", calls, got, want)
			}
			halves[1-history%2](name, math.MaxInt)
			wantHistory(t, stores[0], name)
			recoverJournal(stores[1], name).add("new")
			wantHistory(t, stores[0], name, "new")
		}
		if erasures == 0 {
			t.Error("no history was erased")
		}
	})
}

func TestADeletionHidesEventsOnceASnapshotIncludesThem(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		j := recoverJournal(s, "x").add("a").snapshot().add("b", "c")
		read := func(start int) func() { return func() { s.GetState().GetEvents("x", start, 0, func(any) {}) } }
		j.DeleteEvents("x", 1)
		wantHistory(t, s, "x", "a", "b", "c")
		wantPanic(t, ErrGap, read(0))
		wantPanic(t, nil, read(1))
		j.snapshot()
		wantPanic(t, ErrGap, read(1))
		j.DeleteEvents("x", 2)
		wantPanic(t, ErrGap, read(2))
		wantHistory(t, s, "x", j.add("d").events...)
	})
}

func TestDeletingUpToTheLastIndexErasesInEitherOrder(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s, other := open(t, b, Options{Partitions: 1}), open(t, b, Options{})
		for events := 1; events <= 3; events++ {
			for snapshot := none; snapshot < events; snapshot++ {
				for first := range 2 {
					j := recoverJournal(s, fmt.Sprint(events, " events, snapshot ", snapshot, ", order ", first))
					for index := range events {
						if index == snapshot {
							j.snapshot()
						}
						j.add("old")
					}
					halves := []func(string, int){s.GetState().DeleteEvents, s.GetState().DeleteSnapshots}
					halves[first](j.name, events-1)
					halves[1-first](j.name, events-1)
					recoverJournal(other, j.name).add("new")
					wantHistory(t, s, j.name, "new")
				}
			}
		}
	})
}
