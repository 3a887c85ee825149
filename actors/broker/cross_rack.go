package broker

import (
	"github.com/chronik-go/chronik/actors/broker/internal/crossrack"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/raftactor/link"
)

// meterCrossRack registers the metric of the traffic between racks. Call it before sessions is shared.
func (r *resources) meterCrossRack(sessions *fetch.Sessions) {
	sources := crossrack.Sources{
		Rack:          r.options.Config.Rack,
		ConsumerBytes: func() uint64 { return sessions.CrossRackBytes() },
		RackOf: func(node int32) (string, bool) {
			if broker := r.current.Image().Broker(node); broker != nil {
				return broker.Rack, true
			}
			return "", false
		},
	}
	if r.peers != nil {
		sources.PeerBytes = func() map[int32]uint64 { return link.Traffic(r.peers) }
	}
	sessions.SetRack(sources.Rack)
	r.options.registry.MustRegister(crossrack.NewCollector(sources))
}
