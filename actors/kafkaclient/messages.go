package kafkaclient

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// Continuation is a message by which an actor resumes its own work, after a response or a timer. The actor
// handles it by calling it.
type Continuation func(*kit.Context)

// IsReply implements kit.Reply.
func (Continuation) IsReply() {}

// Joined tells the parent of a group member that the member has joined its group, or why it has not. The
// member keeps trying after an error.
type Joined struct{ Err error }

// Drain asks a client actor to finish its work in progress and take no more. The actor sends Drained to
// ReplyTo when it has finished, or after Within.
type Drain struct {
	Within  time.Duration
	ReplyTo kit.Address
}

// Refuse implements kit.Request.
func (m Drain) Refuse(err error) { m.ReplyTo.Tell(Drained{Err: err}) }

// Drained is the reply to Drain. Err says what was left unfinished.
type Drained struct{ Err error }
