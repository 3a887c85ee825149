//go:build linux

package main

import (
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
	stats "github.com/chronik-go/chronik/tests/bench"
)

// The busiest actor of a kind has the part of its time that it has of its messages. Those that come and go
// with a request are no limit, and a lone one has all of it.
func TestBusiestActorOfEachKind(t *testing.T) {
	tree := func(wal, first, second uint64, request string) *admin.Tree {
		return &admin.Tree{Actors: []admin.Actor{{Name: "broker", Kind: "broker", Children: []admin.Actor{
			{Name: "wal", Kind: "wal", Handled: wal, AgeSeconds: 10},
			{Name: "group-1", Kind: "group", Handled: first, AgeSeconds: 10},
			{Name: "group-2", Kind: "group", Handled: second, AgeSeconds: 10},
			{Name: request, Kind: "write", Handled: 2},
		}}}}
	}
	times := map[string]time.Duration{"wal": time.Second, "group": 2 * time.Second, "write": time.Second, "": 1}
	kinds := usageByKind(times, 2*time.Second,
		flattenTree(tree(10, 100, 100, "write-1")), flattenTree(tree(20, 400, 200, "write-2")))
	want := []kindUsage{
		{Kind: "group", Cores: 1, Busiest: "broker/group-1", Own: 0.75},
		{Kind: "wal", Cores: 0.5, Busiest: "broker/wal", Own: 0.5},
		{Kind: "write", Cores: 0.5},
	}
	if len(kinds) != len(want)+1 || kinds[len(want)].Kind != "none" {
		t.Fatalf("got %+v, want %+v and the rest", kinds, want)
	}
	for i, c := range want {
		if kinds[i] != c {
			t.Errorf("got %+v, want %+v", kinds[i], c)
		}
	}
}

func TestSerialStageIsTheBusiestActorOfAnyKind(t *testing.T) {
	kinds := []kindUsage{
		{Kind: "conn", Cores: 0.3, Busiest: "conn-1", Own: 0.25},
		{Kind: "wal", Cores: 0.5, Busiest: "wal", Own: 0.125},
	}
	moved := stats.Throughput{Bytes: 1000 * mib, Seconds: 2}
	got, _, err := stageFigures(kinds, 4*time.Second, moved)
	if err != nil || got[busiestStage] != 1 || got[busiestWAL] != 0.5 {
		t.Errorf("got %v, %v, want 1 ms/MiB, and 0.5 in the WAL", got, err)
	}
	if _, _, err := stageFigures(kinds[:1], time.Second, moved); err == nil {
		t.Error("got no error for a profile without the WAL")
	}
}
