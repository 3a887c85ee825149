package broker

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
)

// Props returns the protoactor Props with which an application spawns a node in its own actor system, as the
// package example shows.
//
// Any number of nodes can run in one process. Props completes and validates the configuration. If it is
// invalid, Await gets the error and the actor fails. The actor accepts Await, Stop, Subscribe, Unsubscribe,
// Send, Produce, Request, Fetch, Watch, Next and Unwatch, and replies to the sender.
//
// After a Stop, the actor ends when the controlled shutdown is complete. If the host stops the actor
// directly, the node waits only for its Group and Workers actors and for the records of Send, up to 8 s.
// No acknowledged record is lost, and the next start replays the WAL.
//
// If the start fails for a reason that can pass, such as a locked data directory, a port in use, a full disk
// or a missing certificate, the node tries again, after a backoff of 100 ms that doubles up to 5 s. Meanwhile
// Await gets the reason, and records, groups and subscribers wait. Invalid options, a foreign or damaged data
// directory and the cluster's refusal of the node make the actor fail. So does an obstacle that lasts for
// six minutes, or for Producer.Timeout if that is longer; see WithStartRetryPeriod.
//
// After a fatal error the actor fails too, and the host's supervisor decides. A restart recovers the node
// from its data directory, with the same backoff if the node keeps failing. If an actor of the node hangs,
// the restart waits until that actor has ended. Each of these errors is logged to the logger of the actor
// system, with or without WithSlog.
func Props(settings config.Config, options ...Option) *kit.HostProps {
	o := Options{Config: settings}
	for _, change := range options {
		change(&o)
	}
	configErr := o.configure()
	series, subscribers := new(atomic.Int32), new(sync.Map)
	live := func(fail func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec) {
		run := o // each restart gets a new metrics registry
		run.complete()
		starts := &attempts{options: run, fail: fail, series: series, subscribers: subscribers}
		return run.system(), func(s *kit.System) kit.Spec {
			return spec(run.Log, func() kit.Actor {
				return &Actor{node: starts.newResources(s), attempts: starts, err: configErr}
			})
		}
	}
	return hostProps(cmp.Or(o.Name, "broker"), live)
}
