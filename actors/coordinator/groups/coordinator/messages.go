package coordinator

import (
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
)

// List asks for the groups of this coordinator. Answered with Listed.
type List struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request: the list is empty, because another coordinator now lists these groups.
func (m List) Refuse(error) { m.ReplyTo.Tell(Listed{Token: m.Token}) }

// Listed answers List. Code is COORDINATOR_LOAD_IN_PROGRESS while the log is being read.
type Listed struct {
	Token  uint64
	Code   protocol.Code
	Groups []*groupactor.Summary
}

// IsReply implements kit.Reply.
func (Listed) IsReply() {}

// tick says that a group wants to be woken.
type tick struct{}

// cleanup says that it is time to check for expired offsets and groups.
type cleanup struct{}

// followOn resumes the scan for transaction markers.
type followOn struct{}

// heal ends the backoff after which a failed group is reloaded.
type heal struct{ group string }

// sweep says that it is time to look for groups that become idle, or that need an actor again.
type sweep struct{}
