package pages

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/actors/ops/admin"
)

// TestEveryActorOfTheDrawingHasItsCard: what the sources say about an actor is in the program, under the way
// on which it lives.
func TestEveryActorOfTheDrawingHasItsCard(t *testing.T) {
	k := sources()
	if len(k.roles) < 30 {
		t.Fatalf("got %d actors out of the drawing, want all", len(k.roles))
	}
	for kinds, role := range k.roles {
		c := k.cardOf(kinds)
		switch {
		case role == "":
			t.Errorf("the drawing does not say what %s is for", kinds)
		case strings.HasSuffix(kinds, "/wal/sync"), strings.HasSuffix(kinds, "/sorter/flush"): // the card of their parent tells of them
		case c == nil:
			t.Errorf("%s has no card", kinds)
		case len(c.Lines) != len(cardKeys):
			t.Errorf("the card of %s in %s has %d lines, want %d", kinds, c.Package, len(c.Lines), len(cardKeys))
		}
	}
	for kinds, where := range map[string]string{
		"broker/groups/coordinator":       "actors/coordinator/groups/coordinator",
		"broker/transactions/coordinator": "actors/coordinator/transactions/coordinator",
		"broker/console/conn":             "actors/frontend/conn",
		"broker/raft/group/applier":       "raftactor/applier",
	} {
		if c := k.cardOf(kinds); c == nil || c.Package != where {
			t.Errorf("got the card %+v for %s, want that in %s", c, kinds, where)
		}
	}
}

// TestThousandsOfActorsAreAFewRows: connections are counted, and so is what they have below them.
func TestThousandsOfActorsAreAFewRows(t *testing.T) {
	d := drawTree(largeTree(), time.Now(), sortOrder{})
	var text strings.Builder
	for _, one := range d.rows {
		fmt.Fprintf(&text, "%s%s ×%d %.0f/s %d waiting %s\n", one.Branch, one.Name, one.Count, one.PerSecond, one.Waiting,
			one.Link)
	}
	const want = `broker ×1 0/s 0 waiting /tree/1/broker
└─ listener-kafka ×1 0/s 0 waiting /tree/1/broker/listener-kafka
   └─ conn ×5000 10000/s 5000 waiting /tree/1/broker/listener-kafka?q=conn-
      └─ fetch ×5000 0/s 0 waiting 
`
	if text.String() != want {
		t.Errorf("got\n%s, want\n%s", &text, want)
	}
	if d.sums.Actors != 10_002 {
		t.Errorf("got %d actors, want all counted", d.sums.Actors)
	}
}

// largeTree is the tree of a node with 5,000 connections.
func largeTree() *admin.Tree {
	listener := admin.Actor{Name: "listener-kafka", Kind: "listener", State: "idle"}
	for i := range 5000 {
		listener.Children = append(listener.Children, admin.Actor{
			Name: fmt.Sprintf("conn-%d", i), Kind: "conn", State: "busy", PerSecond: 2, Waiting: 1,
			Children: []admin.Actor{{Name: "fetch-1", Kind: "fetch", State: "idle"}},
		})
	}
	return &admin.Tree{NodeID: 1, Actors: []admin.Actor{{
		Name: "broker", Kind: "broker", State: "idle", Children: []admin.Actor{listener},
	}}}
}

// BenchmarkLargeTree is what a look at 10,000 actors costs the node that shows the page.
func BenchmarkLargeTree(b *testing.B) {
	load()
	text, err := json.Marshal(largeTree())
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		var tree admin.Tree
		if err := json.Unmarshal(text, &tree); err != nil {
			b.Fatal(err)
		}
		drawn := drawTree(&tree, time.Now(), sortOrder{})
		if _, err := execute("tree", "whole-live", &frame{Data: &treeShown{Rows: drawn.rows, Sums: drawn.sums}}); err != nil {
			b.Fatal(err)
		}
	}
}
