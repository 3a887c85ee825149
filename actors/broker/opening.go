package broker

import (
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/coordinatorkit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
)

// openingPause is the time between two checks whether all replicas are open.
const openingPause = 10 * time.Millisecond

// onLeadersReady lets clients in once the replicas of this node are open, too. In a cluster other nodes may
// lead all partitions long before that. A rolling restart would then stop the next node too early, and a node
// with an incomplete directory would report that it is ready just before it gives up. The groups and
// transactions that are coordinated here have been read from the log by then, and a node that has joined
// has its vote on the metadata.
func (a *Actor) onLeadersReady(c *kit.Context) {
	if a.phase != joining || a.elected {
		return
	}
	if !opened(a.table) || !a.coordinating(c) || a.voteless() {
		c.After(openingPause, openingLook{})
		return
	}
	a.serve(c)
}

// voteless tells whether this node still waits for its vote in the metadata log.
func (a *Actor) voteless() bool {
	return slices.Contains(a.current.Voteless(), a.options.Config.NodeID)
}

// coordinating tells whether all is known of the groups and transactions that are coordinated here: lists of
// them would be empty else, as if there were none. Their managers look by themselves once a second only.
func (a *Actor) coordinating(c *kit.Context) bool {
	if loaded(a.table, a.loaded) {
		return true
	}
	for _, name := range []string{nameGroups, nameTransactions} {
		c.Self().Child(name).Tell(coordinatorkit.Look{})
	}
	return false
}

// loaded tells whether the coordinators of all partitions that are led here have read their logs.
func loaded(table *partition.Table, topics map[string]*coordinatorkit.Loaded) bool {
	all := true
	for name, one := range topics {
		if topic := table.Topic(name); topic != nil && !one.All(topic.Replicas) {
			all = false
		}
	}
	return all
}

// opened tells whether the log of each replica is open, or will not be.
func opened(table *partition.Table) bool {
	all := true
	table.Each(func(topic *partition.Topic) bool {
		for _, replica := range topic.Replicas {
			if replica != nil && replica.Log() == nil && !replica.Offline() {
				all = false
			}
		}
		return all
	})
	return all
}
