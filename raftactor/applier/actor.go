package applier

import (
	"fmt"
	"sync/atomic"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// Name is the name of an applier among the children of its group.
const Name = "applier"

// maxBatch is the number of messages in one turn.
const maxBatch = 256

// Config configures an applier.
type Config struct {
	Group       wal.GroupID
	Incarnation uint32
	Open        Open
	Rebuild     bool
	Unreadable  bool // Open is an UnreadableError.Substitute
	Checkpoint  wal.Checkpoint
	Log         *zerolog.Logger
	Progress    *atomic.Uint64 // gets the index of each Apply that is Silent, once it is applied
}

// Spec returns the applier of a group, to be spawned by the group.
func Spec(config Config) kit.Spec {
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				group: config.Group, incarnation: config.Incarnation, progress: config.Progress, begin: &config,
			}
		},
		Mailbox: kit.Batched(maxBatch),
		Log:     config.Log,
		Hang:    kit.HangPolicy{Then: kit.Fence, Affects: kit.SomeCallers, Disk: true},
	}
}

// Actor applies committed entries to a machine.
type Actor struct {
	group       wal.GroupID
	incarnation uint32
	begin       *Config // nil once the machine is open
	machine     Machine
	progress    *atomic.Uint64

	// The state of the machine: everything up to index, which is of this term and under this membership.
	index, term uint64
	conf        []byte
	restored    uint64 // highest index of a restored snapshot that is not settled, or 0

	run run

	unreadable *wal.Checkpoint // what a substitute stands for, or nil
	copied     *finishedCopy   // nil until a recopy is complete
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.open()
		c.Parent().Tell(Applied{Incarnation: a.incarnation, Index: a.index}) // the machine is open
	case kit.Batch:
		a.turn(c, m)
	case kit.Stopping:
		a.close()
	}
}

// open opens the machine at the checkpoint. A failure ends this applier, and its group with it.
func (a *Actor) open() {
	checkpoint := a.begin.Checkpoint
	machine, err := a.begin.Open(checkpoint.Machine, a.begin.Rebuild)
	if err != nil {
		panic(fmt.Errorf("open machine at index %d: %w", checkpoint.Index, err))
	}
	a.machine, a.index, a.term, a.conf = machine, checkpoint.Index, checkpoint.Term, checkpoint.ConfState
	if a.begin.Unreadable {
		a.unreadable = &checkpoint
	}
	a.begin = nil
}

// close ends the applier, possibly after a panic in the middle of a turn: then the run has the waiters that
// were not answered, and nobody else knows them.
func (a *Actor) close() {
	a.run.refuse(kit.ErrOutcomeUnknown)
	if a.copied != nil {
		a.copied.closed.Store(true)
	}
	if a.machine != nil {
		a.machine.Close()
		a.machine = nil
	}
}

// turn handles a batch. If it panics, kit refuses the messages that the loop has not passed.
func (a *Actor) turn(c *kit.Context, batch kit.Batch) {
	for m := range batch.All() {
		if apply, ok := m.(Apply); ok {
			a.gather(c, apply)
			continue
		}
		a.apply(c, false)
		a.handle(m)
	}
	a.apply(c, true)
	a.maybeSettle()
}

func (a *Actor) handle(message any) {
	switch m := message.(type) {
	case janitor.Capture:
		a.capture(m)
	case janitor.Checkpointed:
		a.checkpointed(m)
	case Have:
		a.have(m)
	case OpenSnapshot:
		a.openSnapshot(m)
	case Take:
		a.take(m)
	case Finish:
		a.finish(m)
	case DiscardRecopy:
		a.recopier().DiscardRecopy()
	case Position:
		a.position(m)
	default:
		panic(fmt.Sprintf("BUG: got message %T, want one that an applier receives", message))
	}
}

// gather adds an Apply to the run. An Apply with Lead ends the run, so that Machine.Lead is called at exactly
// that index. An Apply that a snapshot's Position has overtaken leaves index and membership alone; a
// checkpoint with its older values would undo the snapshot.
func (a *Actor) gather(c *kit.Context, m Apply) {
	a.run.add(m)
	if m.Index > a.index {
		a.index, a.term = m.Index, m.Term
		if m.ConfState != nil {
			a.conf = m.ConfState
		}
	}
	if m.Lead != 0 {
		a.apply(c, false)
	}
}

// apply hands the run to the machine, answers its waiters and tells the core. An error of the machine means
// that it cannot go on; the unit is rebuilt from its last checkpoint. last says that the turn ends here.
func (a *Actor) apply(c *kit.Context, last bool) {
	if len(a.run.entries) == 0 && len(a.run.waiters) == 0 && a.run.index == 0 {
		return
	}
	var results []any
	if len(a.run.entries) > 0 {
		var err error
		if results, err = a.machine.Apply(a.run.entries); err != nil {
			first, last := a.run.entries[0].Index, a.run.entries[len(a.run.entries)-1].Index
			panic(fmt.Errorf("apply entries %d to %d: %w", first, last, err))
		}
	}
	if last {
		c.HandOff()
	}
	c.Guard(func() { // The answers of a fenced turn would be dropped, so it leaves the waiters to close.
		a.run.outcomes(results, func(w Waiter, result any) {
			w.ReplyTo.Tell(Proposed{Token: w.Token, Result: result, Err: w.Err})
		})
	})
	if a.run.reports {
		applied := Applied{Incarnation: a.incarnation, Index: a.run.index, Lead: a.run.lead}
		if applied.Lead != 0 {
			applied.Preparer = a.machine.Lead(applied.Lead)
		}
		c.Parent().Tell(applied)
	} else if a.run.index != 0 {
		a.progress.Store(a.run.index)
	}
	a.run = run{}
}

// capture gives the janitor the current state for a checkpoint. An error fails the unit, like an error of
// Apply. Waiting for the next Apply to fail could take days, during which the group's entries would keep the
// WAL from shrinking. The janitor asks again after the rebuild.
func (a *Actor) capture(m janitor.Capture) {
	if a.copied != nil {
		m.ReplyTo.Tell(a.copied.captured(a.group))
		return
	}
	flush, err := a.machine.Capture()
	if err != nil {
		panic(fmt.Errorf("capture at index %d: %w", a.index, err))
	}
	m.ReplyTo.Tell(janitor.Captured{
		Group: a.group, Index: a.index, Term: a.term, ConfState: a.conf, Flush: flush,
	})
}

// checkpointed tells the machine of a durable checkpoint. After a rebuild the checkpoint may be ahead of the
// machine, and is then skipped.
func (a *Actor) checkpointed(m janitor.Checkpointed) {
	if m.Index <= a.index && a.copied == nil {
		a.machine.Checkpointed(m.Machine)
	}
}
