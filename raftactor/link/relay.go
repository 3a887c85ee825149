package link

import (
	"encoding/binary"
	"errors"

	"github.com/chronik-go/chronik/actors/kit"
)

// A notice or a call for a node without a link can travel through one third node, in an envelope for
// ServiceRelay.
//
//	| leg (1 byte) | service (1 byte) | node (4 bytes, big-endian) | body |
const (
	firstLeg  = 1 // The node is the destination.
	secondLeg = 2 // The node is the origin.

	envelopeHeaderBytes = 6
)

var errNotRelayed = errors.New("the message cannot be relayed")

type envelope struct {
	leg     byte
	service Service
	node    int32
	body    []byte
}

func (e envelope) encode() []byte {
	return append(binary.BigEndian.AppendUint32([]byte{e.leg, byte(e.service)}, uint32(e.node)), e.body...)
}

func decodeEnvelope(data []byte) (envelope, bool) {
	if len(data) < envelopeHeaderBytes || data[0] != firstLeg && data[0] != secondLeg {
		return envelope{}, false
	}
	node := int32(binary.BigEndian.Uint32(data[2:]))
	return envelope{data[0], Service(data[1]), node, data[envelopeHeaderBytes:]}, true
}

// Relayed brings a Notice that came through the node Via. Notices keep their order only on the same path.
type Relayed struct {
	Noticed
	Via int32
}

// Through returns an address that takes a Notice or a Call for a node, and sends it on the link to via.
func Through(links Links, via, node int32) kit.Address { return enclosing(links, via, firstLeg, node) }

func enclosing(links Links, next int32, leg byte, node int32) kit.Address {
	return kit.AddressFor("relay", func(message any) {
		switch m := message.(type) {
		case Notice:
			links.Link(next).Tell(Notice{ServiceRelay, envelope{leg, m.Service, node, m.Body}.encode()})
		case Call:
			m.Node, m.Service, m.Body = next, ServiceRelay, envelope{leg, m.Service, node, m.Body}.encode()
			links.Link(next).Tell(m)
		}
	})
}

// Relay returns the receiver for ServiceRelay. It keeps no state and never waits. It serves only the given
// services, which must tolerate a message that arrives late, after newer ones that took another path.
func Relay(links Links, services map[Service]kit.Address) kit.Address {
	r := relay{links, services}
	return kit.AddressFor("relay", func(message any) {
		switch m := message.(type) {
		case Noticed:
			r.onNoticed(m)
		case Incoming:
			r.onIncoming(m)
		}
	})
}

type relay struct {
	links    Links
	services map[Service]kit.Address
}

func (r relay) onNoticed(m Noticed) {
	switch e, valid := decodeEnvelope(m.Body); {
	case !valid || r.services[e.service].IsZero():
	case e.leg == firstLeg:
		enclosing(r.links, e.node, secondLeg, m.From).Tell(Notice{e.service, e.body})
	default:
		r.services[e.service].Tell(Relayed{Noticed{From: e.node, Service: e.service, Body: e.body}, m.From})
	}
}

func (r relay) onIncoming(m Incoming) {
	switch e, valid := decodeEnvelope(m.Body); {
	case !valid || r.services[e.service].IsZero():
		m.Refuse(errNotRelayed)
	case e.leg == firstLeg:
		caller := kit.AddressFor("relay", func(message any) {
			if returned, is := message.(Returned); is {
				m.ReplyTo.Tell(Answer(returned))
			}
		})
		call := Call{Service: e.service, Body: e.body, Timeout: m.Timeout, ReplyTo: caller, Token: m.Token}
		enclosing(r.links, e.node, secondLeg, m.From).Tell(call)
	default:
		m.From, m.Service, m.Body = e.node, e.service, e.body
		r.services[e.service].Forward(m, m.ReplyTo)
	}
}
