package metadata

import (
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
)

// A disk replacement is checked before it is accepted. A broker that registers with an empty directory
// gives up the data in its old one: its replicas get new ids, and the cluster rejects the old disk from
// then on. The image cannot tell whether the other brokers have all that data:
//
//	1                     2                        3
//	has every record      gets a new disk, and     gets a new disk, and
//	                      replicates from 1        replicates from 1
//	starts once without its disk: the image lists 2 and 3 as replicas, so 1 may be replaced ✗
//
// So the replica manager checks the actual replica states before such a registration is proposed.

// maybeCheckDisk starts the disk replacement check if a registration needs one, and reports whether it did.
func (a *Actor) maybeCheckDisk(c *kit.Context, change *proposal) bool {
	r, is := change.request.(controller.RegisterBroker)
	if !is || !r.Empty || r.CheckedVersion != 0 || a.options.Replicas.IsZero() {
		return false
	}
	if known := a.image.Broker(r.ID); known == nil || known.Directory == r.Directory {
		return false
	}
	change.checksDisk = true
	a.options.Replicas.Call(c.Self(), 0, func(replyTo kit.Address) kit.Request {
		return CheckDiskReplacement{Broker: r.ID, ReplyTo: replyTo, Token: change.token}
	})
	return true
}

// onDiskChecked proposes, retries or rejects a registration according to the result of its check.
func (a *Actor) onDiskChecked(c *kit.Context, m DiskReplacementChecked) {
	change, open := a.proposals.open.Get(m.Token)
	if !open || !change.checksDisk {
		return // the request has timed out
	}
	change.checksDisk = false
	r := change.request.(controller.RegisterBroker)
	if m.Err == nil && a.leader.Ready && len(m.Needed)+len(m.Unsure) == 0 {
		r.CheckedVersion = m.Version
		change.request = r
		a.send(c, change)
		return
	}
	a.proposals.open.Take(m.Token)
	switch {
	case m.Err != nil || !a.leader.Ready:
		a.retry(c, change)
	case len(m.Needed) > 0:
		a.settle(c, change, nil, controller.DiskNeededError(r.ID, m.Needed))
	default:
		a.settle(c, change, nil, controller.DiskUncheckedError(r.ID, m.Unsure, m.Waits))
	}
}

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
// no data, since the other brokers had every record when they were checked, but the node has to replicate
// everything again.

// replaces reports whether a change may replace the data directory of a broker.
func replaces(request any) bool {
	registration, is := request.(controller.RegisterBroker)
	return is && registration.Empty
}
