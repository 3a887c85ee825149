package broker

import (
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
// After a fatal error the actor fails, and the host's supervisor decides. A restart recovers the node from
// its data directory. If an actor of the node hangs, the restart waits until that actor has ended.
func Props(settings config.Config, options ...Option) *kit.HostProps {
	o := Options{Config: settings}
	for _, change := range options {
		change(&o)
	}
	configErr := o.configure()
	if o.Name == "" {
		o.Name = "broker"
	}
	live := func(fail func(error)) (kit.SystemConfig, func(*kit.System) kit.Spec) {
		run := o // each restart gets a new metrics registry
		run.complete()
		return run.system(), func(s *kit.System) kit.Spec { return spec(s, run, fail, configErr) }
	}
	return hostProps(o.Name, live)
}
