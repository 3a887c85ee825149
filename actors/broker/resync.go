package broker

import (
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/policyactor"
	registryserver "github.com/chronik-go/chronik/actors/ops/registry/server"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/storage"
)

// onChildEvent handles a message that a child has sent to resources.events.
func (a *Actor) onChildEvent(c *kit.Context, event any) {
	switch m := event.(type) {
	case storage.Opened:
		a.onStorageOpened(c, m)
	case disks.Opened:
		a.onShardsOpened(c, m)
	case listener.Bound:
		a.onBound(c, m)
	case admin.Opened:
		a.onAdminOpened(c, m)
	case admin.Failed:
		a.onAdminFailed(c, m)
	case registryserver.Bound:
		a.onRegistryBound(c, m)
	case policyactor.Changed:
		a.onPolicyChanged(c, m)
	}
}

// onResync makes up for lost messages. It repeats the requests of the startup, for the last time when the
// node serves: a node that the cluster knows already can get that far without some of them.
func (a *Actor) onResync(c *kit.Context) {
	a.inbox.Drain(c, a.onChildEvent)
	if a.phase == serving {
		a.recovery.checkRecovered(c)
		a.recovery.checkCopy(c)
		a.recovery.reportLosses(c)
		a.maintenance.maybeEnd(c)
	}
	if a.startup.resynced || a.phase > serving || !isAlive(c, nameRaft) || !isAlive(c, nameMetadata) {
		return
	}
	a.startup.resynced = a.phase == serving
	a.children.subscribe(c)
	a.announce(c)
}
