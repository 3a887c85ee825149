package consumer

import (
	"maps"

	"github.com/chronik-go/chronik/actors/coordinator/groups/records"
)

// undo holds the state of a group as of the last Settle. Large maps are saved entry by entry as they change,
// because otherwise every join would copy a group of thousands of members.
type undo struct {
	state   // shares members, statics, target and owners with the live group
	members undoMap[*member]
	statics undoMap[string]
	target  undoMap[records.Partitions]
	owners  map[topicPartition]string
}

// topicPartition is one partition.
type topicPartition struct {
	topic records.TopicID
	index int32
}

// undoMap holds the original values of the changed entries of a map. A nil value means that the key was
// absent.
type undoMap[V any] map[string]*V

// note saves the entry for key before its first change.
func (p undoMap[V]) note(of map[string]V, key string) {
	if _, noted := p[key]; noted {
		return
	}
	p[key] = nil
	if value, was := of[key]; was {
		p[key] = &value
	}
}

// restore puts the saved entries back into a map.
func (p undoMap[V]) restore(to map[string]V) {
	for key, value := range p {
		if value == nil {
			delete(to, key)
		} else {
			to[key] = *value
		}
	}
}

// saveUndo saves the state for a rollback, unless it was saved since the last Settle. It must precede every
// change of the state.
func (g *Group) saveUndo() {
	if g.undo != nil {
		return
	}
	g.undo = &undo{
		state: g.state, members: undoMap[*member]{}, statics: undoMap[string]{},
		target: undoMap[records.Partitions]{}, owners: map[topicPartition]string{},
	}
	g.undo.regexes, g.undo.stableByEpoch = maps.Clone(g.regexes), maps.Clone(g.stableByEpoch)
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	before := g.undo
	if before == nil {
		return
	}
	if !committed {
		before.members.restore(g.members)
		before.statics.restore(g.statics)
		before.target.restore(g.target)
		for at, owner := range before.owners {
			g.setOwner(at.topic, at.index, owner)
		}
		g.state = before.state
		g.downgraded = nil
	}
	g.undo = nil
	for id := range before.members {
		if g.members[id] == nil {
			delete(g.timers, id)
		}
	}
}

// setTarget sets a member's target assignment, or removes it if known is false.
func (g *Group) setTarget(id string, target records.Partitions, known bool) {
	g.saveUndo()
	g.undo.target.note(g.target, id)
	if known {
		g.target[id] = target
	} else {
		delete(g.target, id)
	}
}

// setOwner sets the owner of a partition. An empty id releases the partition.
func (g *Group) setOwner(topic records.TopicID, index int32, id string) {
	owners := g.owners[topic]
	if _, noted := g.undo.owners[topicPartition{topic, index}]; !noted {
		g.undo.owners[topicPartition{topic, index}] = owners[index]
	}
	if id == "" {
		delete(owners, index)
		if len(owners) == 0 {
			delete(g.owners, topic)
		}
		return
	}
	if owners == nil {
		owners = map[int32]string{}
		g.owners[topic] = owners
	}
	owners[index] = id
}
