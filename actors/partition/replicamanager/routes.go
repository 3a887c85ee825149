package replicamanager

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
)

// route is the part of a node's health that decides how announcements reach it, and whether its leaders
// count. The zero value is that of a node for which the link alone decides.
type route struct {
	indirect, stalled, cannotDial bool
	via                           int32
}

func (a *Actor) routes() health.Routes {
	return health.Routes{Self: a.options.NodeID, View: a.options.view, Peers: a.options.Peers}
}

func (a *Actor) sendAnnouncement(node int32, body []byte) {
	a.routes().Link(node).Tell(link.Notice{Service: link.ServiceLeaders, Body: body})
}

// followRoutes treats a new route to a node like a link that has come up or gone down.
func (a *Actor) followRoutes(c *kit.Context, view *health.View) {
	for _, node := range view.Nodes {
		next := route{node.Reach == health.Indirect, node.Grade == health.Stalled, node.CannotDial, node.Via}
		if next == a.knownRoutes[node.ID] {
			continue
		}
		a.knownRoutes[node.ID] = next
		if node.ID != a.options.NodeID {
			a.noteLink(c, node.ID, a.routes().Runs(node.ID))
			a.exchangeFullSyncs(node.ID)
		}
		a.recountLed(c, node.ID)
	}
}

func (a *Actor) exchangeFullSyncs(node int32) {
	a.sendFullSync(node)
	a.requestFullSync(node)
}

// syncIndirect makes up for the announcements that were lost on their way through a third node. It runs when
// a link of this node changes, and periodically, because no event reports the links of the third node.
func (a *Actor) syncIndirect() {
	for _, node := range a.options.view().Nodes {
		if node.Reach == health.Indirect {
			a.exchangeFullSyncs(node.ID)
		}
	}
}

// notePath records the neighbour that has delivered an announcement of a node. One that takes another path
// than the last may be older than that. It cannot lower an epoch, but may bring an outdated ISR, or the end
// of another full sync than the one in progress. So a new full sync follows.
func (a *Actor) notePath(node, neighbour int32) {
	if last, known := a.paths[node]; known && last != neighbour {
		delete(a.fullSyncs, node)
		a.requestFullSync(node)
	}
	a.paths[node] = neighbour
}
