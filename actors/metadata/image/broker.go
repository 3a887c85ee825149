package image

import (
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/features"
)

// Endpoint is where clients reach one listener of a broker.
type Endpoint struct {
	Listener         string
	Host             string
	Port             int32
	SecurityProtocol string // PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
}

// Broker is a registered broker. It is immutable.
type Broker struct {
	ID          int32
	Epoch       uint64 // the image version of its latest registration
	Incarnation uint32 // how many data directories it has had
	Directory   [16]byte
	Endpoints   []Endpoint
	Rack        string          // "" when unknown
	Raft        string          // address that the other brokers reach it at; "" on a cluster of one
	Joined      uint64          // the image version of its first registration
	Features    features.Ranges // the feature levels that it supports; nil if none

	Lifecycle
}

// ExpectedBroker is a broker that has been announced and has not registered yet.
type ExpectedBroker struct {
	ID          int32
	Raft, Kafka string // addresses
}

// Replica returns the Raft id of the replicas of the broker.
func (b *Broker) Replica() ReplicaID { return NewReplicaID(b.ID, b.Incarnation) }

// Inside is the name of the listener for clients in a broker's own process, such as the console. They reach
// all other brokers through that broker. No configured listener can have this name.
const Inside = "(console)"

// Embedded is like Inside, for the Kafka clients of the program that embeds a broker.
const Embedded = "(embedded)"

// InsideHost, followed by a broker id, is the host name of that broker on the Inside listener.
const InsideHost = "node-"

// InsideOf returns the address of a broker for clients of Inside.
func InsideOf(broker int32) Endpoint {
	return Endpoint{Listener: Inside, Host: InsideHost + strconv.Itoa(int(broker)), Port: 1}
}

// NoListener is the listener name of callers that have no client connection: the other brokers, and the
// program that embeds this one. They are told the main endpoint of every broker.
const NoListener = ""

// mainListener is the name of the listener of bind.kafka. A broker without it has its first listener as its
// main endpoint.
const mainListener = "kafka"

// Endpoint returns where clients of a listener reach the broker, or false if the broker lacks that listener.
// No other listener stands in for it: its security may differ, and its address may be private. As in Kafka,
// names match in any letter case.
func (b *Broker) Endpoint(listener string) (Endpoint, bool) {
	if b == nil || len(b.Endpoints) == 0 {
		return Endpoint{}, false
	}
	switch listener {
	case Inside, Embedded:
		return InsideOf(b.ID), true
	case NoListener:
		if endpoint, found := b.Endpoint(mainListener); found {
			return endpoint, true
		}
		return b.Endpoints[0], true
	}
	var otherCase Endpoint
	for _, endpoint := range b.Endpoints {
		if endpoint.Listener == listener {
			return endpoint, true
		}
		if strings.EqualFold(endpoint.Listener, listener) {
			otherCase = endpoint
		}
	}
	return otherCase, otherCase.Listener != ""
}

// Listeners returns the endpoints that clients can reach over a network. A broker without any registers
// InsideOf as its only endpoint.
func (b *Broker) Listeners() []Endpoint {
	if len(b.Endpoints) == 1 && b.Endpoints[0].Listener == Inside {
		return nil
	}
	return b.Endpoints
}

// HasListener reports whether clients of a listener can reach the broker, which may be nil.
func (b *Broker) HasListener(listener string) bool {
	_, found := b.Endpoint(listener)
	return found
}
