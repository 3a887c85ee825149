package walactor

import (
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// InlineEntries asks to copy the directly written data of a group's entries, from index From on, into the
// WAL, so that it can be overwritten in the segment. The reply is EntriesInlined.
type InlineEntries struct {
	Group        wal.GroupID
	From         uint64
	DirectWriter DirectWriter
	ReplyTo      kit.Address
	Token        uint64
}

// Refuse implements kit.Request.
func (m InlineEntries) Refuse(err error) {
	m.ReplyTo.Tell(EntriesInlined{Group: m.Group, Token: m.Token, Err: err})
}

// EntriesInlined answers InlineEntries. Err is what Appended and Loaded may have.
type EntriesInlined struct {
	Group wal.GroupID
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (EntriesInlined) IsReply() {}

func (a *walActor) onInlineEntries(c *kit.Context, m InlineEntries) {
	if err := a.refusal(&wal.Update{Group: m.Group, Hard: &wal.HardState{}}); err != nil {
		m.Refuse(err)
		return
	}
	a.stall.begin()
	err := a.wal.InlineEntries(m.Group, m.From)
	a.stall.end()
	if err == nil {
		m.DirectWriter.Forget()
	} else if isFailure(err) {
		a.fail(c, err)
		err = a.failed
	}
	m.ReplyTo.Tell(EntriesInlined{Group: m.Group, Token: m.Token, Err: err})
}

// isFailure tells a failed log, which is not touched again, from what concerns one group alone.
func isFailure(err error) bool { return errors.Is(err, wal.ErrFailed) }
