package membership

import (
	"maps"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

func TestDeadlinesOfNobodyAreNone(t *testing.T) {
	at := time.Unix(1000, 0)
	if First(time.Time{}, at.Add(2), at, time.Time{}) != at || !First(time.Time{}).IsZero() {
		t.Error("the first deadline is not found beside those that are none")
	}
	if passed(at, at.Add(1)) || !passed(at, at) || passed(at, time.Time{}) {
		t.Error("a deadline has passed from its own time on, and never without one")
	}
	var g Group[Member[records.Partitions], *Member[records.Partitions], records.Partitions, struct{}]
	g.SetDeadline(at.Add(2))
	g.SetDeadline(at)
	g.SetDeadline(at.Add(1))
	if first := g.NextNewDeadline(); first != at || !g.NextNewDeadline().IsZero() {
		t.Errorf("got %s, want the first deadline, once", first)
	}
}

func TestATableRollsBackToItsLastCommit(t *testing.T) {
	var table Table[string, int]
	table.Set("changed", 1)
	table.Set("deleted", 2)
	table.Set("zero", 0)
	table.Settle(true)
	want := maps.Collect(table.All())
	for range 2 {
		table.Set("changed", 3)
		table.Set("changed", 4)
		table.Delete("deleted")
		table.Delete("zero")
		table.Delete("absent")
		table.Set("added", 5)
		table.Settle(false)
		if got := maps.Collect(table.All()); !maps.Equal(got, want) || len(want) != 3 {
			t.Fatalf("got %v, want %v", got, want)
		}
	}
}

func TestUnknownStatesAreRefused(t *testing.T) {
	for number := int8(-1); number <= 3; number++ {
		state, err := ReadState(number)
		if known := number >= 0 && number < 3; known != (err == nil) || known && int8(state) != number {
			t.Errorf("%d: got %d, %v", number, state, err)
		}
	}
}
