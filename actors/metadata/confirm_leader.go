package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/raftactor/group"
)

// A registration that may replace a data directory needs a leadership check first. An entry in the log can
// be committed much later, when it is no longer true:
//
//	1 (leader)                          2, 3 (their disks are not mounted)
//	                          <──────── register with empty directories
//	appends that to its log, but
//	has no quorum to commit it          restart with their disks
//	commits it with 2         ────────> the whole disk of 3 counts as replaced
//
// So such a registration is proposed only right after a quorum has confirmed this leader, and only if the
// broker still runs on that directory, which the planner checks. A risk remains: the quorum may be lost
// between the confirmation and the commit, and the old disks may return before the quorum does. That loses
// no data, since the other brokers had every record when they were checked (see disk_replacement.go), but
// the node has to replicate everything again.

// replaces reports whether a change may replace the data directory of a broker.
func replaces(request any) bool {
	registration, is := request.(controller.RegisterBroker)
	return is && registration.Empty
}

// proposeConfirmed proposes a change after a quorum has confirmed that this node leads.
func (a *Actor) proposeConfirmed(c *kit.Context, one *proposal) {
	one.confirming = false
	a.proposals.open.Add(one.token, one, one.deadline)
	a.noteSent(one, false)
	a.core.Tell(group.Propose{Request: one.request, ReplyTo: c.Self(), Token: one.token})
}
