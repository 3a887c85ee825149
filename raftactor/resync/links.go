package resync

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Peers is the published state of the links. *link.Peers implements it.
type Peers interface {
	Nodes() []int32
	Hello(node int32) (link.Hello, bool)
}

// Links finds the link.Up and link.Down events that an actor has missed. The zero value has all links down.
type Links struct {
	up      []int32
	differs []int32 // the nodes whose link differed at the last tick, without an event since
}

// Note records an event that the actor handles.
func (l *Links) Note(node int32, up bool) {
	isNode := func(other int32) bool { return other == node }
	l.up, l.differs = slices.DeleteFunc(l.up, isNode), slices.DeleteFunc(l.differs, isNode)
	if up {
		l.up = append(l.up, node)
	}
}

// Repeat calls the actor's handlers with the missed events. The actor calls it at each Tick.
func (l *Links) Repeat(
	c *kit.Context, peers Peers, onUp func(*kit.Context, link.Up), onDown func(*kit.Context, link.Down),
) {
	before, nodes := l.differs, slices.Concat(peers.Nodes(), l.up)
	l.differs = nil
	slices.Sort(nodes)
	for _, node := range slices.Compact(nodes) {
		switch hello, up := peers.Hello(node); {
		case up == slices.Contains(l.up, node):
		case !slices.Contains(before, node):
			l.differs = append(l.differs, node)
		case up:
			onUp(c, link.Up{Node: node, Hello: hello})
		default:
			onDown(c, link.Down{Node: node})
		}
	}
}
