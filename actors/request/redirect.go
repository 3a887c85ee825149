package request

import (
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
)

// IsStalled reports whether this node is stalled, and therefore sends its clients elsewhere.
func IsStalled(env *Env) bool { return env.IsUnfit(env.NodeID) }

// Redirects reports whether this node refuses the requests for a partition because it is stalled. It still
// attempts them if it is the leader and the other nodes could not elect one. replica may be nil.
func Redirects(env *Env, replica *partition.Replica) bool {
	if !IsStalled(env) {
		return false
	}
	if replica == nil || !replica.Leadership().Ready {
		return true
	}
	p, exists := env.Image().Topic(replica.Topic).Partition(replica.Partition)
	if !exists {
		return true
	}
	voters, working := slices.Concat(p.Brokers(), image.BrokersOf(p.Witnesses())), 0
	for _, broker := range voters {
		if env.Serves(broker) {
			working++
		}
	}
	return 2*working > len(voters)
}

// RedirectsKey is Redirects for the coordinator of a key of an internal topic.
func RedirectsKey(env *Env, topic, key string) bool {
	if !IsStalled(env) {
		return false
	}
	internal := env.Image().Topic(topic)
	if internal == nil {
		return true
	}
	index := coordinatorkit.PartitionOf(key, int32(len(internal.Partitions)))
	return Redirects(env, env.Replicas.Lookup(topic, index))
}
