package broker

import (
	"fmt"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
)

// onChildFailed stops the parts that cannot go on without the failed child; onTerminated rebuilds them.
func (a *Actor) onChildFailed(c *kit.Context, m kit.ChildFailed) {
	switch m.Who.Name() {
	case nameStorage:
		a.onFatal(c, fmt.Errorf("storage failed: %v", m.Reason))
	case nameRaft: // the Raft groups are gone, and their owners have to start them again
		a.raftDown = true
		c.Stop(c.Self().Child(namePartitions))
		c.Stop(c.Self().Child(nameMetadata))
	}
}

// onTerminated schedules the restart of a child that has ended unexpectedly, or takes the next step of a
// shutdown. Subscribers are checked first, because a subscriber may have the same name as a child.
func (a *Actor) onTerminated(c *kit.Context, m kit.Terminated) {
	if a.unsubscribe(m.Who) || a.application.onTerminated(c, m.Who) {
		return
	}
	name := m.Who.Name()
	if name == nameRaft {
		a.raftDown = false // alive is accurate again
	}
	switch a.phase {
	case stopping, failed:
		a.maybeStopped(c)
		return
	}
	if name == nameStorage {
		a.onFatal(c, fmt.Errorf("storage stopped"))
		return
	}
	restarts := a.restarts[name]
	if restarts == nil {
		restarts = &kit.Restarts{Limit: 10, Within: time.Minute, Min: 10 * time.Millisecond, Max: 5 * time.Second}
		a.restarts[name] = restarts
	}
	wait, ok := restarts.Failed(c.Now())
	if !ok {
		a.onFatal(c, fmt.Errorf("%s keeps failing", name))
		return
	}
	c.After(wait, rebuild{name})
}

// onRebuild spawns a failed child again. The owners of Raft groups wait until the Raft host has been
// restarted: the failed host may take longer to terminate than they did, and would refuse to start groups.
func (a *Actor) onRebuild(c *kit.Context, m rebuild) {
	if a.phase != joining && a.phase != serving {
		return
	}
	if (m.name == nameMetadata || m.name == namePartitions) && (a.raftDown || !a.alive(c, nameRaft)) {
		c.After(rebuildAgain, m)
		return
	}
	a.spawn(c, m.name)
	a.subscribe(c, m.name)
}

// rebuildAgain is the interval at which onRebuild checks whether the Raft host is back.
const rebuildAgain = 10 * time.Millisecond

func (a *Actor) alive(c *kit.Context, name string) bool {
	want := c.Self().Child(name)
	return slices.ContainsFunc(c.Children(), func(child kit.Address) bool { return child.Equal(want) })
}
