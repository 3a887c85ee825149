package broker

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/shard"
)

// The functions that this file gives the health monitor run outside the turns of actors, and work while the
// root actor hangs. They read only resources that are set before the monitor starts.

func (r *resources) newMonitor() *health.Monitor {
	settings := &r.options.Config
	return health.NewMonitor(health.Config{
		Node: settings.NodeID, System: r.system, Log: r.options.Log,
		Limits: health.Limits{Silence: settings.Limits.PeerSilence, ExitAfter: settings.Limits.ExitAfterHang},
		Sample: r.sampleHealth, Needed: r.report.Needed, Changed: r.onHealthChanged, Fenced: r.releaseClients,
		Paused:    r.eventLog.recordPause,
		MoveLimit: int64(cmp.Or(max(settings.Reconciler.MoveRate, 0), settings.Limits.CatchupRate)),
		Loads: func(now time.Time, node int32, load throttle.Load) {
			r.moves.Observe(now, node, load, moveBacklog(r.report.Plan.Load()))
		},
	})
}

func (r *resources) sampleHealth() health.Sample {
	sample := r.storage.sampleDisks()
	if r.peers != nil {
		sample.Clients = r.produces.Take(r.shared.Metrics)
		sample.Contacts, sample.Controller = r.peers.Contacts(), new(r.current.Controller())
	}
	self := r.current.Image().Broker(r.self)
	if self != nil && r.lost.Has(image.MetadataGroup, uint64(self.Replica())) {
		sample.Defect = "has no working replica of the metadata log"
	}
	return sample
}

func (r *resources) onHealthChanged(m health.Changed) {
	for i, state := range m.After.Disks {
		disk := r.storage.further[i][0].Condition
		if state == health.DiskIsLost {
			disk.Fail(shard.HangError(health.MaxDiskStall))
		}
		disk.SetStalled(state == health.DiskStalls)
		disk.SetSlow(state == health.DiskLags)
	}
	r.report.ShareSoon()
	r.child(nameRaft).Tell(m)
	if r.peers != nil {
		r.child(namePartitions).Tell(m)
		r.child(nameReconciler).Tell(m)
	}
	if m.After.Own().Grade == health.Stalled && m.Before.Own().Grade != health.Stalled {
		r.releaseClients()
	}
	if err := m.After.Restart; err != m.Before.Restart {
		r.root.Tell(err)
		r.fail(err)
	}
}

// releaseClients ends the requests that may be waiting for an actor that hangs.
func (r *resources) releaseClients() {
	r.shared.AbandonRequests()
	r.child(nameLocal).Tell(request.Abandon{})
}

// onlyOnce returns a function that calls fail with its first error.
func onlyOnce(fail func(error)) func(error) {
	var called atomic.Bool
	return func(err error) {
		if !called.Swap(true) {
			fail(err)
		}
	}
}
