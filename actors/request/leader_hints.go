package request

import (
	"slices"

	"github.com/chronik-go/chronik/actors/partition"
)

// Endpoint is where a client reaches a broker.
type Endpoint struct {
	Node int32
	Host string
	Port int32
	Rack *string
}

// LeaderHints are the endpoints of the leaders that one response names (KIP-951), each once.
type LeaderHints []Endpoint

// Add reports whether the response may name leader to a client of the listener, and if so adds its endpoint.
// Every API with leader hints decides by it. leader may be nil.
//
// A leader that is unknown or lacks the listener is not named, so that the client refreshes its metadata.
// librdkafka reads uninitialised memory if a Fetch response has a hint of -1 beside a valid one.
func (h *LeaderHints) Add(env *Env, listener string, leader *partition.Leadership) bool {
	if leader == nil || leader.Node == partition.NoLeader {
		return false
	}
	if slices.ContainsFunc(*h, func(e Endpoint) bool { return e.Node == leader.Node }) {
		return true
	}
	broker := env.Image().Broker(leader.Node)
	at, reachable := broker.Endpoint(listener)
	if !reachable {
		return false
	}
	endpoint := Endpoint{Node: leader.Node, Host: at.Host, Port: at.Port}
	if broker.Rack != "" {
		endpoint.Rack = &broker.Rack
	}
	*h = append(*h, endpoint)
	return true
}
