package sharedlogtest

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Observer watches one run of a broker, which must get Metrics and Trace as its options of those names. Any
// goroutine may use it.
type Observer struct {
	Metrics *prometheus.Registry

	replicas sync.Map // *partition.Replica by its name
}

// NewObserver returns an Observer for a broker that has not started yet.
func NewObserver() *Observer { return &Observer{Metrics: prometheus.NewRegistry()} }

// Trace sees a message before its actor does.
func (o *Observer) Trace(who kit.Address, message any) {
	switch m := message.(type) {
	case kit.Batch:
		for _, one := range m.Messages {
			o.Trace(who, one)
		}
	case partition.Led:
		o.replicas.Store(m.Replica.Name(), m.Replica)
	case partition.Deleted:
		o.replicas.CompareAndDelete(m.Replica.Name(), m.Replica)
	}
}

// Counts returns the sorter's work so far. A broker exports its metrics only while it serves.
func (o *Observer) Counts() Counts {
	var c Counts
	c.AddMetrics(o.Metrics)
	return c
}

// View returns the log of a replica such as "orders-0". It returns nil if the broker has no such replica, or
// if the replica has not heard of a leader yet.
func (o *Observer) View(name string) *partitionlog.View {
	if replica := o.Replica(name); replica != nil {
		return replica.View()
	}
	return nil
}

// Replica is like View, but returns the replica itself.
func (o *Observer) Replica(name string) *partition.Replica {
	if replica, ok := o.replicas.Load(name); ok {
		return replica.(*partition.Replica)
	}
	return nil
}
