package walactor

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
)

// Erase asks for one step of wal.WAL.Erase. It is answered with Erased.
type Erase struct {
	Begin   bool // an erasure begins with this step
	Move    bool
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Erase) Refuse(err error) { m.ReplyTo.Tell(Erased{Token: m.Token, Err: err}) }

// Erased answers Erase.
type Erased struct {
	Done  bool
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Erased) IsReply() {}

func (a *walActor) onErase(c *kit.Context, m Erase) {
	if a.failed != nil {
		m.Refuse(a.failed)
		return
	}
	if m.Begin {
		a.wal.BeginErasure()
	}
	done, err := a.wal.Erase(m.Move)
	m.ReplyTo.Tell(Erased{Done: done, Token: m.Token, Err: err})
	if errors.Is(err, ErrFailed) {
		a.fail(c, err)
	} else {
		a.afterCommit(c)
	}
}
