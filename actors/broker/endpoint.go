package broker

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/chronik-go/chronik/actors/kafkaclient"
	"github.com/chronik-go/chronik/actors/kafkaclient/connection"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/request"
)

// embeddedClientID is the client id of the client actors at an embedded node, in quotas and logs.
const embeddedClientID = "embedded"

// describeEndpoint asks a node or a Remote how to connect to its cluster. A node responds once it serves.
type describeEndpoint struct {
	seedsOnly bool        // the caller needs no Dial, and does not wait for the node
	member    kit.Address // the Group or Workers that asks, if any
	reply     chan<- endpointDescribed
	abandoned func() bool // reports whether the caller has given up
}

type endpointDescribed struct {
	connection.Endpoint
	err error
}

// Refuse implements kit.Request.
func (m describeEndpoint) Refuse(err error) { m.respond(connection.Endpoint{}, err) }

func (m describeEndpoint) respond(endpoint connection.Endpoint, err error) {
	select {
	case m.reply <- endpointDescribed{endpoint, err}:
	default: // the first response counts
	}
}

func (a *Actor) onDescribeEndpoint(c *kit.Context, m describeEndpoint) {
	a.application.addMember(c, m.member)
	seed := image.InsideOf(a.node.self)
	endpoint := connection.Endpoint{
		Seeds: []string{kafkaclient.AddressOf(seed.Host, seed.Port)}, ClientID: embeddedClientID,
		Process: "chronik-node-" + strconv.Itoa(int(a.node.self)),
	}
	switch {
	case a.phase.hasFailed():
		m.Refuse(notServing("the node has failed: " + a.err.Error()))
	case a.phase == stopping:
		m.Refuse(errNotServing)
	case m.seedsOnly:
		m.respond(endpoint, nil)
	case a.phase == serving:
		endpoint.Dial = a.node.tunnelDialer().For(cmp.Or(a.node.options.Principal, request.Anonymous))
		m.respond(endpoint, nil)
	default:
		others := slices.DeleteFunc(a.callers.dialing, func(old describeEndpoint) bool { return old.abandoned() })
		a.callers.dialing = append(others, m)
	}
}
