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

// diskCheckFormat is the first metadata format in which all brokers answer requests for replica states.
const diskCheckFormat = 2

// maybeCheckDisk starts the disk replacement check if a registration needs one, and reports whether it did.
func (a *Actor) maybeCheckDisk(c *kit.Context, one *proposal) bool {
	r, is := one.request.(controller.RegisterBroker)
	if !is || !r.Empty || r.CheckedVersion != 0 || a.options.Replicas.IsZero() ||
		!a.image.Reads(diskCheckFormat) {
		return false
	}
	known := a.image.Broker(r.ID)
	if known == nil || known.Directory == r.Directory {
		return false
	}
	one.checksDisk = true
	a.options.Replicas.Tell(CheckDiskReplacement{Broker: r.ID, ReplyTo: c.Self(), Token: one.token})
	return true
}

// onDiskChecked proposes, retries or rejects a registration according to the result of its check.
func (a *Actor) onDiskChecked(c *kit.Context, m DiskReplacementChecked) {
	one, open := a.proposals.open.Get(m.Token)
	if !open || !one.checksDisk {
		return // the request has timed out
	}
	one.checksDisk = false
	r := one.request.(controller.RegisterBroker)
	if m.Err == nil && a.ready && len(m.Needed)+len(m.Unsure) == 0 {
		r.CheckedVersion = m.Version
		one.request = r
		a.send(c, one)
		return
	}
	a.proposals.open.Take(m.Token)
	switch {
	case m.Err != nil || !a.ready:
		a.retry(c, one)
	case len(m.Needed) > 0:
		a.settle(c, one, nil, controller.DiskNeededError(r.ID, m.Needed))
	default:
		a.settle(c, one, nil, controller.DiskUncheckedError(r.ID, m.Unsure, m.Waits))
	}
}
