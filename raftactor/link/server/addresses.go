package server

import (
	"context"
	"crypto/x509"
	"strings"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// lookupMethod asks for the addresses of a node.
var lookupMethod = link.Method[int32, []string]{
	Service: link.ServiceAddresses, Request: link.JSON[int32](),
	Response: link.NewCodec(
		func(addresses []string) []byte { return []byte(strings.Join(addresses, " ")) },
		func(body []byte) ([]string, error) { return strings.Fields(string(body)), nil }),
}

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
	lookup := lookupMethod
	lookup.Timeout = peers.StepTimeout() / 2 // The hello that waits for the lookup is still answered in time.
	ctx, cancel := context.WithTimeout(stream, lookup.Timeout)
	defer cancel()
	others := peers.Nodes()
	answers := make(chan link.Returned, len(others)) // Each call is answered once, so no sender waits.
	replyTo := kit.AddressFor("address-lookup", func(message any) {
		if answer, is := message.(link.Returned); is {
			answers <- answer
		}
	})
	for _, other := range others {
		lookup.Send(peers, other, node, replyTo, 0)
	}
	for range others {
		select {
		case answer := <-answers:
			if addresses, err := lookupMethod.Result(answer); err == nil && names(leaf, addresses...) {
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
	if call, is := message.(link.Incoming); is {
		lookupMethod.Serve(call, func(node int32) ([]string, error) { return h.addresses(node), nil })
	}
}
