package reconciler

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
)

// liveness records since when each registered broker has been available or unavailable. Every node keeps it,
// so that a new controller knows how long a broker has been down.
type liveness map[int32]availability

type availability struct {
	available bool
	since     time.Time
}

// observe brings the liveness up to date. A broker is available if it serves clients, unless its link
// shows that it runs on another data directory than the registered one.
func (a *Actor) observe(i *image.Image, now time.Time) {
	maps.DeleteFunc(a.liveness, func(id int32, _ availability) bool { return i.Broker(id) == nil })
	for _, broker := range i.Brokers() {
		available := a.options.Routes.Serves(broker.ID) && !a.runsElsewhere(broker)
		if last, known := a.liveness[broker.ID]; !known || last.available != available || last.since.After(now) {
			a.liveness[broker.ID] = availability{available, now}
		}
	}
}

func (a *Actor) runsElsewhere(broker *image.Broker) bool {
	if a.options.Peers == nil {
		return false
	}
	hello, up := a.options.Peers.Hello(broker.ID)
	return up && hello.Directory != image.TopicID(broker.Directory).String()
}

// checkOffline looks for offline replicas, which no event reports.
func (a *Actor) checkOffline(c *kit.Context) {
	// Rounds follow for as long as any is offline, because time or an election may allow its repair.
	known := len(a.offline)
	if len(a.observeOffline(c.Now()))+known > 0 {
		a.onChange(c)
	}
}

// observeOffline returns for how long each offline replica has been so.
func (a *Actor) observeOffline(now time.Time) map[placement.Replica]time.Duration {
	before, durations := a.offline, make(map[placement.Replica]time.Duration)
	a.offline = make(map[placement.Replica]time.Time)
	for group, id := range a.options.Offline {
		replica := placement.Replica{Group: group, ID: image.ReplicaID(id)}
		since, known := before[replica]
		if !known || since.After(now) {
			since = now
		}
		a.offline[replica], durations[replica] = since, now.Sub(since)
	}
	return durations
}
