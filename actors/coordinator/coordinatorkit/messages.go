package coordinatorkit

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// Answered is a coordinator's reply to a request. Result is nil if Code fails the whole request.
type Answered struct {
	Token  uint64
	Code   protocol.Code
	Result any
}

// IsReply implements kit.Reply: the client may be gone.
func (Answered) IsReply() {}

// List asks a manager for the addresses of its coordinators, so that the caller can list their groups or
// transactions. The reply is Listed.
type List struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m List) Refuse(err error) { m.ReplyTo.Tell(Listed{Token: m.Token, Err: err}) }

// Listed is the reply to List. Err is set if the list would be incomplete.
type Listed struct {
	Token        uint64
	Coordinators []kit.Address
	Err          error
}

// IsReply implements kit.Reply.
func (Listed) IsReply() {}

// Look makes the manager reconcile its coordinators with the partition leadership. The manager's own ticker
// sends it, and so does a starting node.
type Look struct{}
