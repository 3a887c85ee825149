package streams

import "maps"

// saveUndo saves the state for a rollback, unless it was saved since the last Settle. It must precede every
// change of the state.
func (g *Group) saveUndo() {
	if g.undo != nil {
		return
	}
	before := g.state
	before.members, before.statics = maps.Clone(g.members), maps.Clone(g.statics)
	before.target, before.active = maps.Clone(g.target), maps.Clone(g.active)
	before.replicas = maps.Clone(g.replicas)
	g.undo = &before
}

// Settle confirms the changes since the last Settle if their records are committed, and rolls them back
// otherwise.
func (g *Group) Settle(committed bool) {
	if g.undo == nil {
		return
	}
	if !committed {
		g.state, g.undone = *g.undo, true
	}
	g.undo = nil
	maps.DeleteFunc(g.known, func(id string, _ *volatileState) bool { return g.members[id] == nil })
}
