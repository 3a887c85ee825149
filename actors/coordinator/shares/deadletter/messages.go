package deadletter

import (
	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Send asks the writer to report the offsets First through Last of the Source partition in the group's
// dead-letter topic. The writer replies with one Delivered.
type Send struct {
	// Oldest is the lowest First that the sender may still repeat. A repeated Send is written only once.
	Oldest protocol.Offset

	Group       string
	Source      *partition.Replica
	First, Last protocol.Offset
	Deliveries  int16
	Rejected    bool // true: a consumer rejected the records; false: they reached the delivery limit
	// Causes replace the usual message for the offsets that they cover.
	Causes []window.Acknowledgement
	// NeedsContent rules out a dead letter without the record's content, if the group copies that.
	NeedsContent bool
	ReplyTo      kit.Address
}

// Delivered is the reply to Send. The records were written to the dead-letter topic, or the group no
// longer has one. In both cases the share-partition archives them.
type Delivered struct {
	First, Last protocol.Offset
}

// IsReply implements kit.Reply.
func (Delivered) IsReply() {}

// Delayed says why the Send that begins at First has failed so far. The writer keeps trying.
type Delayed struct {
	First protocol.Offset
	Err   error
}

// again ends the backoff before a job is retried.
type again struct {
	token uint64
}
