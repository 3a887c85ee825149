package replicamanager

import (
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
)

// maxBalanceTransfers bounds the leadership transfers of one round of preferred leader election, so that
// clients do not all have to find new leaders at once when a node comes back.
const maxBalanceTransfers = 100

// onBalance runs one round of preferred leader election: it transfers the leadership of partitions to their
// preferred replicas, where those are eligible.
func (a *Actor) onBalance(c *kit.Context) {
	a.sweepLeaders()
	a.scheduleWitnessCheck(c)
	if a.image == nil {
		return
	}
	left := maxBalanceTransfers
	a.options.Table.Each(func(topic *partition.Topic) bool {
		current := a.image.TopicByID(topic.ID)
		for _, replica := range topic.Replicas {
			if replica == nil {
				continue
			}
			p, found := current.Partition(replica.Partition)
			if found && left > 0 && prefersAnother(p, replica, a.options.NodeID, a.canLead) {
				left--
				replica.Core.Tell(group.Transfer{To: uint64(p.Preferred()), ReplyTo: c.Self()})
			}
		}
		return left > 0
	})
}

// prefersAnother reports whether this node leads a partition whose preferred replica is on another node and
// eligible: it is a voter, it is in the ISR, and its node is not shutting down.
func prefersAnother(
	p image.Partition, replica *partition.Replica, node int32, canLead func(int32) bool,
) bool {
	l, members, preferred := replica.Leadership(), replica.Members(), p.Preferred()
	broker := preferred.Broker()
	if !l.Ready || broker == node || members == nil {
		return false
	}
	return l.HasInSync(broker) && canLead(broker) && slices.Contains(members.Voters, uint64(preferred))
}
