package health

import (
	"testing"

	"github.com/chronik-go/chronik/actors/kit"
)

type linksUp bool

func (up linksUp) Alive(int32) bool    { return bool(up) }
func (linksUp) Link(int32) kit.Address { return kit.Address{} }

func TestWhoServesClients(t *testing.T) {
	for name, test := range map[string]struct {
		node         Node
		up           linksUp
		runs, serves bool
	}{
		"has just connected":    {Node{}, true, true, true},
		"has just died":         {Node{Reach: Linked}, false, false, false},
		"impaired":              {Node{Reach: Linked, Grade: Impaired}, true, true, true},
		"stalled":               {Node{Reach: Linked, Grade: Stalled}, true, true, false},
		"cannot dial anybody":   {Node{Reach: OneWay, CannotDial: true}, true, true, false},
		"cannot dial this node": {Node{Reach: Indirect, CannotDial: true}, true, true, true},
		"indirect controller":   {Node{Reach: Indirect, Controls: true}, false, true, true},
	} {
		test.node.ID = 2
		routes := Routes{Self: 1, Peers: test.up, View: func() *View { return &View{Nodes: []Node{test.node}} }}
		runs, serves, controller := routes.Runs(2), routes.Serves(2), routes.Controller(-1)
		if runs != test.runs || serves != test.serves || (controller == 2) != test.node.Controls {
			t.Errorf("%s: runs %t, serves %t, controller %d", name, runs, serves, controller)
		}
	}
}
