package applier

import (
	"github.com/chronik-go/chronik/actors/kit"
)

// Have asks which state the machine holds, at the start of a snapshot transfer. The response is Held.
type Have struct {
	Recopy  bool // it concerns the copy of a Recopier
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Have) Refuse(err error) { m.ReplyTo.Tell(Held{Token: m.Token, Err: err}) }

// Held answers Have with what Snapshotter.Have returned.
type Held struct {
	Token    uint64
	Have     []byte
	Position uint64 // see Recopier.RecopyHave
	Err      error
}

// IsReply implements kit.Reply.
func (Held) IsReply() {}

// OpenSnapshot asks for a snapshot for a replica that holds the state Have. The response is SnapshotOpened.
type OpenSnapshot struct {
	Have    []byte
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m OpenSnapshot) Refuse(err error) { m.ReplyTo.Tell(SnapshotOpened{Token: m.Token, Err: err}) }

// SnapshotOpened is the response to OpenSnapshot. Source yields the state at Index and Term, whose membership
// is ConfState. The receiver must close Source.
type SnapshotOpened struct {
	Token       uint64
	Source      SnapshotSource
	Index, Term uint64
	ConfState   []byte
	Err         error
}

// IsReply implements kit.Reply.
func (SnapshotOpened) IsReply() {}

// Discard implements kit.Holder.
func (m SnapshotOpened) Discard() {
	if m.Source != nil {
		m.Source.Close()
	}
}

// Take passes one snapshot chunk to Snapshotter.Restore. The response is Taken.
type Take struct {
	Recopy  bool // it concerns the copy of a Recopier
	Chunk   []byte
	First   bool
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Take) Refuse(err error) { m.ReplyTo.Tell(Taken{Token: m.Token, Err: err}) }

// Taken answers Take.
type Taken struct {
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Taken) IsReply() {}

// Finish follows the last chunk of a snapshot. The response, Finished, comes when the restored state is
// durable.
type Finish struct {
	Recopy  bool   // it concerns the copy of a Recopier
	Index   uint64 // of the snapshot
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Finish) Refuse(err error) { m.ReplyTo.Tell(Finished{Token: m.Token, Err: err}) }

// Finished answers Finish. Machine is the data with which the machine is opened after a restart.
type Finished struct {
	Token   uint64
	Machine []byte
	Err     error
}

// IsReply implements kit.Reply.
func (Finished) IsReply() {}

// Position tells the applier the index, term and membership of an installed snapshot, once its checkpoint is
// durable.
type Position struct {
	Index, Term uint64
	ConfState   []byte
}

func (a *Actor) have(m Have) {
	if m.Recopy {
		have, position, err := a.recopier().RecopyHave()
		m.ReplyTo.Tell(Held{Token: m.Token, Have: have, Position: position, Err: err})
		return
	}
	a.mustBeUnfinished()
	have, err := a.machine.Have()
	m.ReplyTo.Tell(Held{Token: m.Token, Have: have, Err: err})
}

func (a *Actor) openSnapshot(m OpenSnapshot) {
	source, err := a.machine.OpenSnapshot(m.Have)
	m.ReplyTo.Tell(SnapshotOpened{
		Token: m.Token, Source: source, Index: a.index, Term: a.term, ConfState: a.conf, Err: err,
	})
}

func (a *Actor) take(m Take) {
	restore := a.machine.Restore
	if m.Recopy {
		restore = a.recopier().RecopyRestore
	}
	m.ReplyTo.Tell(Taken{Token: m.Token, Err: restore(m.Chunk, m.First)})
}

func (a *Actor) finish(m Finish) {
	if m.Recopy {
		a.finishRecopy(m)
		return
	}
	a.restored = max(a.restored, m.Index)
	machine, err := a.machine.Restored()
	m.ReplyTo.Tell(Finished{Token: m.Token, Machine: machine, Err: err})
}

// position advances the applied index to an installed snapshot, unless entries have already taken it further.
func (a *Actor) position(m Position) {
	if m.Index > a.index {
		a.index, a.term, a.conf = m.Index, m.Term, m.ConfState
	}
}

// maybeSettle tells the machine when the applied index has reached its restored snapshots. Each of them is
// then installed, or Raft will ignore it.
func (a *Actor) maybeSettle() {
	if a.restored == 0 || a.index < a.restored {
		return
	}
	a.restored = 0
	if settler, ok := a.machine.(SnapshotSettler); ok {
		settler.SnapshotSettled()
	}
}
