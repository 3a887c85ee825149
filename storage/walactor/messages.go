package walactor

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/storage/wal"
)

// ErrFailed is wrapped by all answers after a write or sync failed. The node is about to stop.
var ErrFailed = wal.ErrFailed

// ErrStaleGeneration rejects the Append of a checkpoint that an earlier generation of the group has captured.
// The current generation does not know that checkpoint, and may have written other data since.
var ErrStaleGeneration = errors.New("the group was loaded again after it had captured this checkpoint")

// Append asks to make an update durable. It is answered with Appended. The slices of the update must not be
// changed any more.
type Append struct {
	Update  wal.Update
	ReplyTo kit.Address
	Token   uint64 // comes back in the answer
	// Generation is the generation of the group that captured the checkpoint; see Loaded. It matters only if
	// Update.Compaction is set.
	Generation uint64
	// Sent is the time of kit.System.ProgressClock, if the append is to count in Latency.
	Sent time.Time
	// Refused may be shared by appends that build on each other. Refuse sets it, and the others then fail too.
	Refused *atomic.Bool
	// Request counts the Raft cores that have yet to send their part of the same produce request. It may be nil.
	Request *countdown.Countdown
}

// Refuse implements kit.Request.
func (m Append) Refuse(err error) {
	if m.Refused != nil {
		m.Refused.Store(true)
	}
	m.ReplyTo.Tell(Appended{Group: m.Update.Group, Token: m.Token, Err: err})
}

// Appended answers Append: the update is durable if Err is nil. Otherwise it is wal.ErrNoSpace or a
// *wal.UpdateError (nothing of it was written; the group must Load before it appends again),
// ErrStaleGeneration (nothing was written), ErrFailed, or an error of kit (unknown).
type Appended struct {
	Group wal.GroupID
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Appended) IsReply() {}

// Load asks for the durable state of a group after all appends that were sent before. It is answered with
// Loaded.
type Load struct {
	Group   wal.GroupID
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Load) Refuse(err error) { m.ReplyTo.Tell(Loaded{Group: m.Group, Token: m.Token, Err: err}) }

// Loaded answers Load. Found is false for a group that the log does not know. Err is a *wal.CorruptError if
// entries of this group cannot be read any more; State is without any then.
//
// Each Load starts a new Generation of its group; a group that was never loaded is in generation 0.
// Checkpoints of earlier generations are rejected from then on.
type Loaded struct {
	Group      wal.GroupID
	State      wal.State
	Found      bool
	Err        error
	Token      uint64
	Generation uint64
}

// IsReply implements kit.Reply.
func (Loaded) IsReply() {}

// Pins asks which groups must make checkpoints so that at most Keep bytes of the log stay needed. It is
// answered with Pinned.
type Pins struct {
	Keep    int64
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Pins) Refuse(err error) { m.ReplyTo.Tell(Pinned{Token: m.Token, Err: err}) }

// Pinned answers Pins: the groups with the oldest entries first.
type Pinned struct {
	Groups []wal.GroupID
	Stats  wal.Stats
	Token  uint64
	Err    error
}

// IsReply implements kit.Reply.
func (Pinned) IsReply() {}

// Release asks to return unused files to the file system. It is answered with Released.
type Release struct {
	Seal    bool // see wal.WAL.Release
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Release) Refuse(err error) { m.ReplyTo.Tell(Released{Token: m.Token, Err: err}) }

// Released answers Release.
type Released struct {
	Stats wal.Stats
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Released) IsReply() {}

// Reuse gives kept files back to the log, which overwrites them. It has no answer: the next start finds a
// file whose message was lost.
type Reuse struct{ Files []uint32 }

// MakeRoom asks to shrink the spare files, because the disk is full. It has no answer.
type MakeRoom struct{}

// Abandon asks to leave a damaged file; see wal.WAL.Abandon. It has no answer: the caller checks again.
type Abandon struct{ File uint32 }

// Subscribe asks to be told with Grown, at once and then whenever the log starts a file or gets full.
type Subscribe struct{ Who kit.Address }

// Grown says how large the log is. Full is set when entries are refused for want of space.
type Grown struct {
	Stats wal.Stats
	Full  bool
}

// Failed tells the parent, once, that the log can no longer be written.
type Failed struct{ Err error }
