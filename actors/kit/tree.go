package kit

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// Node is an actor in the live supervision tree.
type Node struct {
	Name     string        // "group-7"
	Kind     string        // "group": the name up to the first dash
	Number   uint64        // of this incarnation, in the order in which all actors were spawned
	State    State         // what it is doing
	Waiting  int           // messages in the mailbox
	Handled  uint64        // messages taken from the mailbox so far
	Born     time.Time     // when it was spawned
	Holding  string        // type of the message being handled; set only with SlowAfter
	HeldFor  time.Duration // approximate time spent on that message
	Failures int           // how often the parent's child of this name has failed
	Restarts int           // how often that child was rebuilt after a failure
	Failure  string        // why it failed last, "" if it never did
	FailedAt time.Time
	Children []Node // in the order they were spawned
}

// State is the scheduling or lifecycle state of an actor in a Node.
type State string

// The states of an actor. Ready is reported only with SystemConfig.SlowAfter; without it, an actor that waits
// for a worker is Busy.
const (
	Idle  State = "idle"
	Ready State = "ready" // has messages and waits for its turn
	Busy  State = "busy"
	Ill   State = "failed"   // has panicked and is about to be stopped
	Going State = "stopping" // waits for its children to be gone
)

// Tree returns the live supervision tree. Each parent's list of children is consistent; the whole is not a
// snapshot, since actors come and go while it is read.
func (s *System) Tree() []Node {
	v := view{dog: s.watchdog}
	if v.dog != nil {
		v.working = v.dog.working()
	}
	cells := s.topLevel.all()
	nodes := make([]Node, len(cells))
	for i, c := range cells {
		nodes[i] = v.node(c)
	}
	return nodes
}

// view is one reading of the tree.
type view struct {
	dog     *watchdog
	working map[*cell]uint64
}

func (v *view) node(c *cell) Node {
	name := c.name()
	n := Node{Name: name, Kind: kindOf(name), Number: c.number, Born: time.Unix(0, c.spawnedAt)}
	c.mailbox.describe(&n)
	if n.State == Busy && v.dog != nil {
		if ticks, working := v.working[c]; working {
			n.Holding, n.HeldFor = c.currentMessage.holding(), time.Duration(ticks)*v.dog.every
			n.Waiting += int(c.currentMessage.left.Load())
		} else {
			n.State = Ready
		}
	}
	children, records := c.childrenWithHistory()
	for i, child := range children {
		one := v.node(child)
		one.Failures, one.Restarts = records[i].failures, records[i].restarts
		one.Failure, one.FailedAt = records[i].reason, records[i].at
		n.Children = append(n.Children, one)
	}
	return n
}

// describe fills in the fields that the mailbox knows.
func (m *mailbox) describe(n *Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n.Waiting, n.Handled = len(m.incoming), m.taken
	switch {
	case m.closed:
		n.State = Going
	case m.suspended:
		n.State = Ill
	case m.scheduled:
		n.State = Busy
	default:
		n.State = Idle
	}
}

// childrenWithHistory returns the children in the order in which they were spawned, and the history of each
// name. Any goroutine may call it.
func (c *cell) childrenWithHistory() (children []*cell, records []failureHistory) {
	c.mu.Lock()
	defer c.mu.Unlock()
	children = c.children.all()
	slices.SortFunc(children, func(a, b *cell) int { return cmp.Compare(a.number, b.number) })
	records = make([]failureHistory, len(children))
	for i, child := range children {
		records[i] = c.children.failures[child.name()]
	}
	return children, records
}

// kindOf returns what actors of one kind have in common: "partition" for "partition-my-topic-3".
func kindOf(name string) string {
	kind, _, _ := strings.Cut(name, "-")
	return kind
}

// childTable holds an actor's live children. Most parents have one or two: a Raft group has its applier, a
// connection its requests in progress. These are kept in a slice, because a map would take 300 bytes for each
// of ten thousand groups, and is slower for children that last only one request.
//
// The actor's turns write under the lock of its cell and read without it. Other goroutines read under the
// lock.
type childTable struct {
	few      []*cell                   // up to fewChildren
	many     map[string]*cell          // instead, once there have been more
	failures map[string]failureHistory // of children by name, at most failureNames
}

// failureHistory is the history of failures of the children of one name.
type failureHistory struct {
	failures, restarts int
	reason             string // of the last failure
	at                 time.Time
}

const fewChildren = 8

// find returns the child of a name, nil if there is none. The table itself may be nil.
func (b *childTable) find(name string) *cell {
	if b == nil {
		return nil
	}
	for _, child := range b.few {
		if child.name() == name {
			return child
		}
	}
	return b.many[name]
}

func (b *childTable) add(child *cell) {
	if one, failed := b.failures[child.name()]; failed {
		one.restarts++
		b.failures[child.name()] = one
	}
	if b.many == nil && len(b.few) < fewChildren {
		b.few = append(b.few, child)
		return
	}
	if b.many == nil {
		b.many = make(map[string]*cell)
		for _, other := range b.few {
			b.many[other.name()] = other
		}
		b.few = nil
	}
	b.many[child.name()] = child
}

func (b *childTable) remove(child *cell) {
	for i, other := range b.few {
		if other == child {
			last := len(b.few) - 1
			b.few[i], b.few[last] = b.few[last], nil
			b.few = b.few[:last]
			return
		}
	}
	delete(b.many, child.name())
}

// all returns the children, in the order they were spawned where there are many.
func (b *childTable) all() []*cell {
	if b == nil {
		return nil
	}
	cells := make([]*cell, 0, len(b.few)+len(b.many))
	cells = append(cells, b.few...)
	for _, child := range b.many {
		cells = append(cells, child)
	}
	if b.many != nil {
		slices.SortFunc(cells, func(a, b *cell) int { return cmp.Compare(a.number, b.number) })
	}
	return cells
}

// failed records the failure of a child. The memory for that is bounded, since names may be new each time.
func (b *childTable) failed(name, reason string, at time.Time) {
	if b.failures == nil {
		b.failures = make(map[string]failureHistory)
	}
	one, known := b.failures[name]
	if known || len(b.failures) < failureNames {
		one.failures++
		one.reason, one.at = reason, at
		b.failures[name] = one
	}
}

// failureNames bounds how many names of failed children a parent remembers for the tree.
const failureNames = 256
