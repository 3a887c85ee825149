package request

import (
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// Serves reports whether a broker, which may be this one, serves clients.
func (e *Env) Serves(broker int32) bool { return e.IsAlive(broker) && !e.IsUnfit(broker) }

// IsUnfit reports whether a broker runs, but is stalled or has only a one-way link.
func (e *Env) IsUnfit(broker int32) bool { return e.Unfit != nil && e.Unfit(broker) }

// MayBeStale reports whether the cluster may have gone on without this broker, because it is stalled or has
// no contact with most brokers, nor with a quorum of the metadata. It cannot tell whether those are dead, or
// have new topics and leaders.
func (e *Env) MayBeStale() bool {
	brokers, missing := e.Image().Brokers(), 0
	for _, broker := range brokers {
		if !e.Serves(broker.ID) {
			missing++
		}
	}
	return e.IsUnfit(e.NodeID) || 2*missing > len(brokers) && !e.reachesQuorum()
}

// reachesQuorum reports whether most metadata voters serve. They may be a minority of the brokers, since
// large clusters have learners, and failed brokers stay registered after their repair.
func (e *Env) reachesQuorum() bool {
	voters, _ := placement.Voters(e.Image(), nil)
	serving := 0
	for _, voter := range voters {
		if e.Serves(image.ReplicaID(voter).Broker()) {
			serving++
		}
	}
	return 2*serving > len(voters)
}
