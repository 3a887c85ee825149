package server

import (
	"context"
	"crypto/x509"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// lookupTimeout bounds a call of link.ServiceAddresses, so that the hello that waits for it is still answered
// in time. The body of the call is a node id in decimal; the answer has addresses with spaces between them.
const lookupTimeout = helloTimeout / 2

func (h *handler) addresses(node int32) []string {
	if h.config.Addresses == nil {
		return nil
	}
	return h.config.Addresses(node)
}

// confirmedByPeers reports whether a linked peer knows a node under an address that a certificate names. A
// node that joins, or that was down, may not know the leader of the metadata, which is the only node that can
// bring it up to date. A peer that does not answer, or lacks the service, confirms nothing. The function
// waits, and runs on the goroutine of a stream.
func (h *handler) confirmedByPeers(stream context.Context, node int32, leaf *x509.Certificate) bool {
	peers := h.config.Peers
	if peers == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(stream, lookupTimeout)
	defer cancel()
	others := peers.Nodes()
	answers := make(chan link.Returned, len(others)) // Each call is answered once, so no sender waits.
	replyTo := kit.AddressFor("address-lookup", func(message any) {
		if answer, is := message.(link.Returned); is {
			answers <- answer
		}
	})
	for _, other := range others {
		peers.Link(other).Tell(link.Call{
			Node: other, Service: link.ServiceAddresses, Body: []byte(strconv.Itoa(int(node))),
			Timeout: lookupTimeout, ReplyTo: replyTo,
		})
	}
	for range others {
		select {
		case answer := <-answers:
			if answer.Err == nil && names(leaf, strings.Fields(string(answer.Body))...) {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
	return false
}

// answerLookup is link.ServiceAddresses.
func (h *handler) answerLookup(message any) {
	call, is := message.(link.Incoming)
	if !is {
		return
	}
	node, err := strconv.ParseInt(string(call.Body), 10, 32)
	if err != nil {
		call.Refuse(err)
		return
	}
	call.ReplyTo.Tell(link.Answer{Token: call.Token, Body: []byte(strings.Join(h.addresses(int32(node)), " "))})
}
