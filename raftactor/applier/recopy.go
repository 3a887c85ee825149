package applier

import (
	"errors"
	"io/fs"
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/janitor"
	"github.com/chronik-go/chronik/storage/wal"
)

// Recopier is a Machine that can build a second copy of its state from snapshots, to replace damaged files.
// group/recopy.go describes the steps. No error of these methods affects the present state.
type Recopier interface {
	// RecopyHave is Have for the copy. position grows as the copy does.
	RecopyHave() (have []byte, position uint64, err error)
	// RecopyRestore is Restore for the copy.
	RecopyRestore(chunk []byte, first bool) error
	// FinishRecopy adds what the machine has applied and the copy lacks, and makes the copy durable. It returns
	// the data with which Open replaces the damaged files, or nil if it needs another call.
	FinishRecopy() (machine []byte, err error)
	// DiscardRecopy deletes an unfinished copy.
	DiscardRecopy()
}

// UnreadableError is returned by an Open function if the files cannot be opened and other replicas exist.
type UnreadableError struct {
	Err error
	// Substitute opens a Recopier without the files. It ignores entries, never leads, and its Capture returns no
	// function, so that the WAL keeps the entries.
	Substitute Open
}

// Error implements error.
func (e *UnreadableError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *UnreadableError) Unwrap() error { return e.Err }

// Explained implements kit.Explained: it is no fault of the program.
func (e *UnreadableError) Explained() {}

// DiscardRecopy has the applier call Recopier.DiscardRecopy. It has no answer.
type DiscardRecopy struct{}

// finishedCopy is the checkpoint of a complete copy. It answers every later Capture: it may be in the WAL
// already, and then the WAL no longer keeps what the old files refer to.
type finishedCopy struct {
	wal.Checkpoint
	closed atomic.Bool // the next Open may have deleted the copy
}

func (f *finishedCopy) captured(group wal.GroupID) janitor.Captured {
	return janitor.Captured{Group: group, Index: f.Index, Term: f.Term, ConfState: f.ConfState, Flush: f.flush}
}

func (f *finishedCopy) flush() ([]byte, error) {
	if f.closed.Load() {
		return nil, fs.ErrClosed
	}
	return f.Machine, nil
}

// mustBeUnfinished fails the unit if the group has missed that the copy is complete.
func (a *Actor) mustBeUnfinished() {
	if a.copied != nil {
		panic(errors.New("the result of a recopy was lost"))
	}
}

func (a *Actor) recopier() Recopier {
	a.mustBeUnfinished()
	return a.machine.(Recopier)
}

func (a *Actor) finishRecopy(m Finish) {
	machine, err := a.recopier().FinishRecopy()
	if err == nil && machine != nil {
		checkpoint := wal.Checkpoint{Index: a.index, Term: a.term, ConfState: a.conf}
		if a.unreadable != nil {
			checkpoint = *a.unreadable
		}
		checkpoint.Machine = machine
		a.copied = &finishedCopy{Checkpoint: checkpoint}
	}
	m.ReplyTo.Tell(Finished{Token: m.Token, Machine: machine, Err: err})
}
