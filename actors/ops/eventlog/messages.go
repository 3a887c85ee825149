package eventlog

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Wake makes the actor take the events that are complete from the Recorder.
type Wake struct{}

// retry makes the actor write the events that it has only in memory.
type retry struct{}

// read asks for the events that this node has. The reply is found.
type read struct {
	query   events.Query
	replyTo kit.Address
}

// Refuse implements kit.Request.
func (m read) Refuse(err error) { m.replyTo.Tell(found{err: err}) }

type found struct {
	report events.Report
	err    error
}

// IsReply implements kit.Reply.
func (found) IsReply() {}

// readTimeout bounds the wait for a node.
const readTimeout = 5 * time.Second

// readMethod is read for another node.
var readMethod = link.Method[events.Query, events.Report]{
	Service: link.ServiceEvents, Timeout: readTimeout,
	Request: link.JSON[events.Query](), Response: link.JSON[events.Report](),
}
