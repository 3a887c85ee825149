package request

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
)

// IsStalled reports whether this node is stalled, and therefore sends its clients elsewhere.
func (e *Env) IsStalled() bool { return e.IsUnfit(e.NodeID) }

// Redirects reports whether this node refuses the requests for a partition because it is stalled. It still
// attempts them if it is the leader and the other nodes could not elect one. replica may be nil.
func (e *Env) Redirects(replica *partition.Replica) bool {
	if !e.IsStalled() {
		return false
	}
	if replica == nil || !replica.Leadership().Ready {
		return true
	}
	p, exists := e.Image().Topic(replica.Topic).Partition(replica.Partition)
	if !exists {
		return true
	}
	voters, working := slices.Concat(p.Brokers(), image.BrokersOf(p.Witnesses())), 0
	for _, broker := range voters {
		if e.Serves(broker) {
			working++
		}
	}
	return 2*working > len(voters)
}

// RedirectsKey is Redirects for the coordinator of a key of an internal topic.
func (e *Env) RedirectsKey(topic, key string) bool {
	if !e.IsStalled() {
		return false
	}
	internal := e.Image().Topic(topic)
	if internal == nil {
		return true
	}
	index := coordinatorkit.PartitionOf(key, int32(len(internal.Partitions)))
	return e.Redirects(e.Replicas.Lookup(topic, index))
}
