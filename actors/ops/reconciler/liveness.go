package reconciler

import (
	"maps"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
)

// liveness records since when each registered broker has been available or unavailable. Every node keeps it,
// so that a new controller knows how long a broker has been down.
type liveness map[int32]availability

type availability struct {
	available bool
	since     time.Time
}

// observe brings the liveness up to date. A broker is available if it runs on its registered data directory.
func (a *Actor) observe(i *image.Image, now time.Time) {
	maps.DeleteFunc(a.liveness, func(id int32, _ availability) bool { return i.Broker(id) == nil })
	for _, broker := range i.Brokers() {
		hello, up := a.options.Peers.Hello(broker.ID)
		available := broker.ID == a.options.NodeID ||
			up && hello.Directory == image.TopicID(broker.Directory).String()
		if last, known := a.liveness[broker.ID]; !known || last.available != available || last.since.After(now) {
			a.liveness[broker.ID] = availability{available, now}
		}
	}
}
