package shares

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/protocol"
)

// Table is the state of all share groups of a partition. It is the same on every replica at the same Raft
// index. It is not safe for concurrent use. The zero value is an empty table and allocates nothing.
type Table struct {
	number uint64 // of the last command applied
	groups map[string]*group
}

// group is the state of one share group. See State for the fields.
type group struct {
	epoch   int32
	start   protocol.Offset
	batches batchSet
}

// Number returns how many commands have changed the table, 0 if it has always been empty.
func (t *Table) Number() uint64 { return t.number }

// Len returns the number of groups.
func (t *Table) Len() int { return len(t.groups) }

// Read returns the state of a group, nil if it was never initialized.
func (t *Table) Read(name string) *State {
	g := t.groups[name]
	if g == nil {
		return nil
	}
	return &State{Epoch: g.epoch, Start: g.start, Batches: g.batches.list()}
}

// Progress is the part of a State from which the lag follows.
type Progress struct {
	Start    protocol.Offset // as in State
	Complete int64           // the records from Start on that are done
}

// Progress returns the progress of a group, and false if it was never initialized. Unlike Read, it does not
// copy the batches.
func (t *Table) Progress(name string) (Progress, bool) {
	g := t.groups[name]
	if g == nil {
		return Progress{}, false
	}
	return Progress{Start: g.start, Complete: g.batches.complete}, true
}

// Bytes returns the memory of the state of a group, or 0 if it has none.
func (t *Table) Bytes(name string) int64 {
	const batchBytes = 32 // with the spare room in the chunks
	g := t.groups[name]
	if g == nil {
		return 0
	}
	return int64(capacity.ShareStateBytes + len(name) + g.batches.count*batchBytes)
}

// Groups returns the names of the groups, in no particular order.
func (t *Table) Groups() []string { return slices.Collect(maps.Keys(t.groups)) }

// Clone returns a copy that later commands do not affect.
func (t *Table) Clone() Table {
	same := Table{number: t.number, groups: maps.Clone(t.groups)}
	for name, g := range t.groups {
		same.groups[name] = &group{g.epoch, g.start, g.batches.clone()}
	}
	return same
}

// Apply applies a committed command. It ignores a command that it has already applied, since commands are
// replayed after a restart or a snapshot transfer.
func (t *Table) Apply(c *Command) {
	if c.Number <= t.number {
		return
	}
	if c.Number != t.number+1 {
		panic(fmt.Sprintf("BUG: got command %d of the share groups, want %d", c.Number, t.number+1))
	}
	t.number = c.Number
	switch c.Kind {
	case Init:
		if t.groups == nil {
			t.groups = map[string]*group{}
		}
		t.groups[c.Group] = &group{epoch: c.Epoch, start: c.Start}
	case Write:
		t.groups[c.Group].write(c.Start, c.Batches)
	case Delete:
		delete(t.groups, c.Group)
	}
}

// Truncate forgets what the groups know of the offsets from end on.
func (t *Table) Truncate(end protocol.Offset) {
	for _, g := range t.groups {
		g.start = min(g.start, end)
		g.batches.clear(end, math.MaxInt64)
	}
}

// write applies the changes of a Write command.
func (g *group) write(start protocol.Offset, changes []Batch) {
	for _, b := range changes {
		g.batches.set(b)
	}
	g.start = max(g.start, start)
	g.batches.clear(0, g.start-1)
}
