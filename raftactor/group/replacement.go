package group

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/janitor"
)

// A group that hangs is replaced at once. Besides sending messages, its turns write the Status, the tail
// budget and what the Preparer publishes. The budget's account is closed, and the other writes are guarded.

// withdraw takes back what a group has published, when it stops or is replaced.
func (c *Config) withdraw() {
	c.Status.stopped()
	c.Janitor.Tell(janitor.Unregister{Group: c.Group})
	if last := c.Status.Events().Leader; last.Leader != 0 {
		change := LeaderChanged{Group: c.Group, Term: last.Term}
		c.Status.announced.Store(&change)
		c.Events.Tell(change)
	}
}

// guardedPreparer keeps a Preparer from running beside that of a successor.
type guardedPreparer struct {
	context *kit.Context
	inner   applier.Preparer
}

func guarded(c *kit.Context, preparer applier.Preparer) applier.Preparer {
	switch members := preparer.(type) {
	case nil:
		return nil
	case applier.MembershipPreparer:
		return struct {
			guardedPreparer
			applier.MembershipPreparer
		}{guardedPreparer{c, preparer}, members}
	}
	return guardedPreparer{c, preparer}
}

// Prepare implements applier.Preparer.
func (p guardedPreparer) Prepare(request any) (prepared applier.Prepared) {
	p.context.Guard(func() { prepared = p.inner.Prepare(request) })
	return prepared
}

// Waiting implements kit.Waiter.
func (a *Actor) Waiting() (what string, position uint64) {
	switch c := a.core; {
	case a.bootstrap != nil || a.discarding:
		return "the WAL", 0
	case c == nil:
	case c.raft.leading && c.proposals.leadSent == c.raft.term && c.proposals.preparer == nil,
		!c.caughtUp.opened, c.log.applies.len() > 0 && c.log.applies.last().index > a.progress.Load():
		return "the applier", max(c.log.applied, a.progress.Load())
	case c.log.appends.len() > 0:
		return "the WAL", c.log.appends.first().token
	}
	return "", 0
}
