package deadletter

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/protocol"
)

// Send has records of one group written to its dead-letter topic. It is answered with Delivered, once.
type Send struct {
	Group       string
	Source      *partition.Replica
	First, Last protocol.Offset
	Deliveries  int16
	Rejected    bool // by a worker; else the records have had their last attempt
	ReplyTo     kit.Address
}

// Delivered answers Send: the records are in the topic, or cannot get there.
type Delivered struct {
	First, Last protocol.Offset
}

// IsReply implements kit.Reply.
func (Delivered) IsReply() {}

// again is the time to try a letter once more.
type again struct {
	token uint64
}
