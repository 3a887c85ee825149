package group

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/catchup"
)

// This file is the actor's side of membership, leadership transfer and snapshot requests. The core makes the
// decisions.

// want sets the target membership for this incarnation and later ones.
func (a *Actor) want(c *kit.Context, m Want) {
	c.Guard(func() { a.config.Status.SetWant(m) })
	if a.core != nil {
		a.core.Want(m)
	}
}

func (a *Actor) transfer(m Transfer) {
	if a.core == nil {
		m.ReplyTo.Tell(Transferred{Group: a.config.Group, Token: m.Token, Err: ErrNotLeader{}})
		return
	}
	a.core.Transfer(m)
}

// describe answers with the members as the core knows them, and with the time of that knowledge.
func (a *Actor) describe(c *kit.Context, m DescribeMembers) {
	if a.core == nil {
		m.ReplyTo.Tell(MembersDescribed{Token: m.Token, Group: a.config.Group})
		return
	}
	described, behind := a.core.Describe()
	described.Token = m.Token
	for i := range described.Members {
		one := &described.Members[i]
		if !described.Leads {
			continue
		}
		if a.core.members.reachable(one.Replica) {
			one.LastContact = c.Now()
		}
		if ticks, is := behind[one.Replica]; is {
			one.CaughtUp = c.Now().Add(-time.Duration(ticks) * TickEvery)
		} else if one.InSync {
			one.CaughtUp = c.Now()
		}
	}
	m.ReplyTo.Tell(described)
}

// openSnapshot forwards a peer's snapshot request to the applier.
func (a *Actor) openSnapshot(m applier.OpenSnapshot) {
	if a.core == nil {
		m.Refuse(kit.ErrStopped)
		return
	}
	a.applier.Forward(m, m.ReplyTo)
}

// performMembership carries out the effects of the core that do not concern the log.
func (a *Actor) performMembership(c *kit.Context, effects *Effects) {
	for _, one := range effects.Members {
		c.Guard(func() { a.config.Status.members.Store(&one) })
		a.config.Events.Tell(one)
	}
	for i, one := range effects.Transferred {
		effects.Transferred[i] = TransferAnswer{}
		one.ReplyTo.Tell(one.Transferred)
	}
	if effects.CaughtUp { // in this order: an actor that is built after the message finds it in the status
		c.Guard(func() { a.config.Status.caughtUp.Store(true) })
		a.config.Events.Tell(CaughtUp{Group: a.config.Group, Term: a.core.raft.term})
	}
	if effects.StopFetch {
		a.stopFetch(c)
	}
	for _, one := range effects.CatchUps {
		a.catchUp(c, one)
	}
}

func (a *Actor) caughtUp(c *kit.Context, m catchup.Done) {
	c.Stop(a.catchup)
	if a.core == nil {
		return
	}
	if m.Recopy {
		a.recopied(c, m)
		return
	}
	if m.Err == nil {
		a.failedSources = 0
	} else if m.BrokeOff || a.failedSources > 0 {
		a.failedSources++
	}
	if m.Err != nil {
		c.Log().Info().Err(m.Err).Str("group", a.config.Name).Msg("replica could not catch up")
		a.core.CatchUpFailed()
		return
	}
	c.Log().Info().Str("group", a.config.Name).Uint64("index", m.Index).Msg("replica has caught up")
	a.core.Installed(Installed{Index: m.Index, Term: m.Term, ConfState: m.ConfState, Machine: m.Machine})
}
