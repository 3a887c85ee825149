package chroniktest

import (
	"errors"
	"time"
)

// Kill crashes the nodes with the given ids, as kill -9 does, or all nodes if no id is given. Clients lose
// their connections, and look for the new leaders or retry until the node is back.
func (b *Broker) Kill(nodes ...int32) {
	b.t.Helper()
	b.each(nodes, (*node).Kill)
}

// Restart starts the nodes with the given ids on their existing data, or all nodes if no id is given, and
// returns when they serve clients. It kills running nodes first. A node needs a quorum to start, so restart
// enough nodes for a majority in one call.
func (b *Broker) Restart(nodes ...int32) {
	b.t.Helper()
	b.change(func() error {
		picked, err := b.pick(nodes)
		if err != nil {
			return err
		}
		if err := each(picked, (*node).Kill); err != nil {
			return err
		}
		return each(picked, (*node).start)
	})
}

// Cut partitions each of the given nodes from all other nodes, or every node if no id is given. Clients can
// still reach it. Its leaderships move to the other nodes if those still form a quorum.
func (b *Broker) Cut(nodes ...int32) {
	b.t.Helper()
	b.each(nodes, func(one *node) error { one.Host().Cut(); return nil })
}

// Heal ends the network partition of the given nodes, or of all nodes if no id is given.
func (b *Broker) Heal(nodes ...int32) {
	b.t.Helper()
	b.each(nodes, func(one *node) error { one.Host().Heal(); return nil })
}

// FillDisk makes the disks of the given nodes full, or of all nodes if no id is given. These nodes reject
// produce requests, and still serve consumers.
func (b *Broker) FillDisk(nodes ...int32) {
	b.t.Helper()
	b.each(nodes, func(one *node) error { return one.fill(true) })
}

// FreeDisk undoes FillDisk for the given nodes, or for all nodes if no id is given.
func (b *Broker) FreeDisk(nodes ...int32) {
	b.t.Helper()
	b.each(nodes, func(one *node) error { return one.fill(false) })
}

// Advance moves the clock of all nodes forward. Records age, and the session, transaction and other timeouts
// that become due fire at once. A negative duration sets the clock back. The clocks of clients do not
// change; inside testing/synctest, time.Sleep advances both.
func (b *Broker) Advance(by time.Duration) { b.clock.advance(by) }

func (b *Broker) each(nodes []int32, f func(*node) error) {
	b.t.Helper()
	b.change(func() error {
		picked, err := b.pick(nodes)
		if err != nil {
			return err
		}
		return each(picked, f)
	})
}

// end stops the nodes at the end of the test, and reports leaked clients and goroutines.
func (b *Broker) end() {
	<-b.turn
	failed := b.t.Failed()
	if !failed {
		b.checkLeakedClients()
	}
	var problems []error
	for _, one := range b.nodes {
		problems = append(problems, one.failure())
	}
	problems = append(problems, each(b.nodes, (*node).Kill))
	if err := errors.Join(problems...); err != nil {
		b.t.Errorf("chroniktest: %v", err)
	}
	if !failed {
		b.checkLeakedGoroutines()
	}
	b.cluster.Log.PrintIfFailed(b.t)
}
