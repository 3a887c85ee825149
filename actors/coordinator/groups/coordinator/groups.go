package coordinator

import (
	"net/url"
	"strconv"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/kit"
)

// listing is where a group publishes its summary.
type listing = atomic.Pointer[groupactor.Summary]

// maxNameBytes is the maximum number of bytes of a group id that appear in an actor name.
const maxNameBytes = 100

// spawn starts the actor of a group. Its name has a sequence number, so that it can start while its
// predecessor is still stopping. The group id is escaped, because a slash separates the parts of an actor
// path. idle is nil unless the group has been idle.
func (a *Actor) spawn(
	c *kit.Context, group string, state groupactor.State, idle *groupactor.Idle,
) *groupHandle {
	a.spawned++
	a.idle.spawned++
	shown := url.PathEscape(group[:min(len(group), maxNameBytes)])
	one := &groupHandle{
		group: group, name: "consumers-" + shown + "." + strconv.FormatUint(a.spawned, 10), listing: &listing{},
	}
	if idle != nil {
		one.listing.Store(&idle.Summary)
	}
	one.address = c.Spawn(one.name, groupactor.Spec(groupactor.Options{
		Group: group, Settings: a.options.Settings, State: state, Listing: one.listing,
		Expressions: a.options.Expressions,
		Log:         *c.Log(), // The group adds its id to each line; its own logger would cost half a KiB.
	}))
	a.order = nil
	a.groups[group] = one
	a.names[one.name] = one
	c.Guard(func() { a.options.Settings.Metrics.ActivateGroup(one.listing, one.address, idle) })
	for producer, last := range state.Pending.Producers() {
		a.markers.opened(producer, group, last)
	}
	return one
}

// onGroupEnded forgets a group that has failed or stopped itself, and reads it again after a pause.
func (a *Actor) onGroupEnded(c *kit.Context, who kit.Address) {
	one := a.names[who.Name()]
	if one == nil {
		return
	}
	a.drop(one)
	a.reloading[one.group] = true
	wait, _ := a.restarts.Failed(c.Now()) // restarts are unlimited, so there is always a backoff
	a.backoffs[one.group] = new(kit.Reminder)
	a.backoffs[one.group].Set(c, wait, heal{one.group})
}

// onHeal queues a failed group for reloading. It first proposes the writes of this turn, because they may
// include writes that the group made before it failed.
func (a *Actor) onHeal(c *kit.Context, m heal) {
	a.backoffs[m.group].Stop()
	delete(a.backoffs, m.group)
	a.flush(c)
	a.waiting = append(a.waiting, m.group)
	a.maybeReload(c)
}

// maybeReload starts one load for all queued groups, unless a load is running.
func (a *Actor) maybeReload(c *kit.Context) {
	if a.loader != nil || len(a.waiting) == 0 {
		return
	}
	only := map[string]bool{}
	for _, group := range a.waiting {
		only[group] = true
	}
	a.waiting = nil
	a.read(c, only)
}
