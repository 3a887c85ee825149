package deadletter

import (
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
	ReplyTo     kit.Address
}

// Delivered is the reply to Send. The records were written to the dead-letter topic or the write was
// abandoned. In both cases the share-partition archives them.
type Delivered struct {
	First, Last protocol.Offset
}

// IsReply implements kit.Reply.
func (Delivered) IsReply() {}

// again ends the backoff before a job is retried.
type again struct {
	token uint64
}
