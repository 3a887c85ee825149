package health

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Routes decides to which nodes clients are sent, and how this node reaches them. It reads the links besides
// the View, because a link shows the death of a node at once. Any goroutine may use it.
type Routes struct {
	Self  int32
	View  func() *View
	Peers Peers // nil on a node without peers
}

// Peers are the links of a node. *link.Peers implements it.
type Peers interface {
	link.Links
	Alive(node int32) bool
}

// NewRoutes returns the Routes of a node. monitor and peers may be nil.
func NewRoutes(self int32, monitor *Monitor, peers *link.Peers) Routes {
	routes := Routes{Self: self, View: monitor.View}
	if peers != nil {
		routes.Peers = peers
	}
	return routes
}

// Serves reports whether a node serves clients.
func (r Routes) Serves(node int32) bool { return r.Runs(node) && !r.Unfit(node) }

// Runs reports whether the process of a node is known to run. The data of such a node is not lost.
func (r Routes) Runs(node int32) bool {
	if r.answers(node) {
		return true
	}
	seen := r.View().Node(node)
	return seen.Reach == Indirect || seen.Grade == Stalled
}

// Unfit reports whether a node runs, but is Stalled or has only a one-way link.
func (r Routes) Unfit(node int32) bool {
	seen := r.View().Node(node)
	return seen.Grade == Stalled || seen.CannotDial && seen.Reach != Indirect && r.answers(node)
}

func (r Routes) answers(node int32) bool {
	return node == r.Self || r.Peers != nil && r.Peers.Alive(node)
}

// Link implements link.Links for the services of link.Relay. It prefers the direct link.
func (r Routes) Link(node int32) kit.Address {
	if r.Peers == nil {
		return kit.Address{}
	}
	if seen := r.View().Node(node); seen.Reach == Indirect && !r.Peers.Alive(node) {
		return link.Through(r.Peers, seen.Via, node)
	}
	return r.Peers.Link(node)
}

// Controller returns the controller that this node knows by itself, which may be negative, unless it has no
// contact with that and a third node knows better.
func (r Routes) Controller(known int32) int32 {
	view := r.View()
	for i := range view.Nodes {
		if view.Nodes[i].Controls && view.Node(known).Reach != Linked {
			return view.Nodes[i].ID
		}
	}
	return known
}
