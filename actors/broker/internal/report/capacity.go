package report

import (
	"fmt"
	"maps"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/events"
)

// observeCapacity counts the resources that have no owner with a ledger. It is called every round.
func (r *Reporter) observeCapacity() {
	if r.Account == nil {
		return
	}
	if r.DropAbandoned != nil {
		r.DropAbandoned()
	}
	observe := func(resource capacity.Resource, footprint func(*partition.Replica) capacity.Amount) {
		r.Account.Observe(resource, func(yield func(string, capacity.Amount) bool) {
			r.Table.Each(func(topic *partition.Topic) bool {
				var sum capacity.Amount
				for _, replica := range topic.Replicas {
					if replica != nil {
						sum = sum.Plus(footprint(replica))
					}
				}
				return yield(topic.Name, sum)
			})
		})
	}
	observe(capacity.Replicas, replicaFootprint)
	observe(capacity.Producers, producersFootprint)
	observe(capacity.ShareStates, (*partition.Replica).ShareFootprint)
	r.Account.Observe(capacity.Metadata, maps.All(r.Current.Image().Footprint()))
	if r.Schemas != nil {
		r.Account.Observe(capacity.Schemas, r.Schemas)
	}
}

func replicaFootprint(*partition.Replica) capacity.Amount {
	return capacity.Of(1, capacity.ReplicaBytes)
}

func producersFootprint(replica *partition.Replica) capacity.Amount {
	if view := replica.View(); view != nil {
		return capacity.Of(view.Producers(), capacity.ProducerBytes)
	}
	return capacity.Amount{}
}

// AdmitReplicas returns an error if a node cannot go from held to wanted replicas.
func (r *Reporter) AdmitReplicas(node int32, held, wanted int) error {
	return r.Account.AdmitReplicas(node, r.maxReplicas(node), held, wanted)
}

// maxReplicas returns how many replicas a node last said that it can hold, or 0 if no limit is known. The
// figure of a node that is down still counts, since it would get its replicas when it returns.
func (r *Reporter) maxReplicas(node int32) int {
	if node == r.Node {
		return r.Account.MaxReplicas()
	}
	r.exchange.mu.Lock()
	defer r.exchange.mu.Unlock()
	return r.exchange.received[node].MaxReplicas
}

// capacityAlarms lists the limits of this node that are near or reached.
func (r *Reporter) capacityAlarms() (alarms []admin.Alarm) {
	if r.Account == nil {
		return nil
	}
	for _, near := range r.Account.NearLimits() {
		alarm := admin.AlarmOf(events.Capacity, r.Node)
		alarm.Key = fmt.Sprintf("capacity/%d/%s", r.Node, near.Setting)
		if near.Refuses {
			alarm.Cost, alarm.Consequences = admin.Outage, []string{"it may refuse new ones"}
		}
		alarms = append(alarms, alarm.For(fmt.Sprintf("node %d uses %s", r.Node, near))...)
	}
	return alarms
}
