package janitor

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// Register says that a group runs, and the address that answers Capture for it. A group that was rebuilt
// registers again; a question that its predecessor left open is then repeated.
type Register struct {
	Group      wal.GroupID
	Who        kit.Address
	Generation uint64 // of the group, as walactor.Loaded has told it
}

// Unregister says that a group is gone.
type Unregister struct{ Group wal.GroupID }

// Capture asks a group for a checkpoint. The group answers with Captured as soon as it can.
type Capture struct {
	Group   wal.GroupID
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Capture) Refuse(err error) { m.ReplyTo.Tell(Captured{Group: m.Group, Err: err}) }

// Captured answers Capture. Flush makes everything up to Index durable in the machine's own files and returns
// the data that the machine needs to open them again. It runs in the janitor's turn, while the machine goes
// on. With Err set there is no checkpoint this time.
type Captured struct {
	Group       wal.GroupID
	Index, Term uint64
	ConfState   []byte
	Flush       func() (machine []byte, err error)
	Err         error
}

// IsReply implements kit.Reply.
func (Captured) IsReply() {}

// Checkpointed tells a group that its checkpoint is durable in the log. Machine is what Flush returned.
type Checkpointed struct {
	Group   wal.GroupID
	Index   uint64
	Machine []byte
}

// Copied reports that a group's state machine has received Bytes more bytes by snapshot transfer. No WAL
// entry covers them, so without a checkpoint a restart would transfer them again.
type Copied struct {
	Group wal.GroupID
	Bytes int64
}

// Wanted asks for a checkpoint of one group. It has no answer: the caller checks again later.
type Wanted struct{ Group wal.GroupID }

// Seal asks for checkpoints of all groups and for a new WAL file after them, so that the sorter gets the
// present files. It has no answer.
type Seal struct{}

// CheckpointNow asks for checkpoints of all groups that have entries in the log. It is answered with
// CheckpointsMade when all of them have been written, or have failed.
//
// With Within set, as before a clean shutdown, a running round is cut short, and no flush begins when the
// time is over. Groups without a checkpoint by then have more to replay.
type CheckpointNow struct {
	Within  time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m CheckpointNow) Refuse(err error) { m.ReplyTo.Tell(CheckpointsMade{Token: m.Token, Err: err}) }

// CheckpointsMade answers CheckpointNow with the number of groups that wrote a checkpoint, and of those
// that were asked and did not.
type CheckpointsMade struct {
	Made, Missed int
	Token        uint64
	Err          error
}

// IsReply implements kit.Reply.
func (CheckpointsMade) IsReply() {}
