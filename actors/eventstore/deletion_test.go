package eventstore

import (
	"errors"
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
		var refusals, erasures int
		for history := range uint64(60) {
			random, name := rand.New(rand.NewPCG(seed, history)), fmt.Sprint(history)
			var want, calls []string
			snapshot := none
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
					case "DeleteSnapshots":
						if j.DeleteSnapshots(name, through); snapshot <= through {
							snapshot = none
						}
					}
				})
				if errors.Is(err, ErrLastState) && through != math.MaxInt {
					refusals++
				} else if err != nil {
					t.Fatalf("after %q: %v", calls, err)
				}
				got := recoverJournal(stores[random.IntN(2)], name).events
				if through == math.MaxInt && snapshot == none && len(got) == 0 && call != "event" {
					want, erasures = nil, erasures+1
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
		if refusals == 0 || erasures == 0 {
			t.Errorf("got %d refusals and %d erasures, want some of each", refusals, erasures)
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
		wantPanic(t, nil, read(2))
		j.DeleteEvents("x", math.MaxInt)
		wantPanic(t, ErrGap, read(2))
		wantPanic(t, ErrLastState, func() { j.DeleteSnapshots("x", 3) })
		wantHistory(t, s, "x", j.add("d").events...)
	})
}

func TestAnErasureWithAFiniteIndexIsRefused(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		for name, later := range map[string][]string{"snapshot last": nil, "event last": {"c"}, "older snapshot": {"c", "d"}} {
			j := recoverJournal(s, name).add("a", "b").snapshot().add(later...)
			j.DeleteEvents(name, len(j.events)-1)
			wantPanic(t, ErrLastState, func() { j.DeleteSnapshots(name, len(j.events)) })
			wantHistory(t, s, name, j.events...)
		}
	})
}

// DeleteSnapshots has looked the history up before DeleteEvents, and writes its record afterwards.
func TestConcurrentDeletionsEraseNothing(t *testing.T) {
	withBroker(t, func(t *testing.T, b *chroniktest.Broker) {
		s := open(t, b, Options{Partitions: 1})
		p, j := s.partitions[0], recoverJournal(s, "x").add("a", "b").snapshot()
		late := record{key: "x", kind: kindDeleteSnapshot, target: p.index.get("x").snapshotOffset}
		j.DeleteEvents("x", 1)
		_, err := p.commit(late)
		check(t, err)
		wantHistory(t, open(t, b, Options{}), "x", "a", "b")
	})
}
