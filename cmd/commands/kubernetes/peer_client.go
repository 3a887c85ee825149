package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/metadata/discovery"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
)

// peerClient sends discovery requests with the peer secret or the certificate of a node.
type peerClient struct{ peers *link.Peers }

// newPeerClient takes the description of the data directory from hello, and fills in the rest.
func newPeerClient(settings *config.Config, hello link.Hello) (peerClient, error) {
	known, err := secret.Parse(settings.PeerSecret)
	if err != nil {
		return peerClient{}, fmt.Errorf("peer_secret: %w", err)
	}
	options := link.Options{Secret: known, AllowPlaintext: settings.PeerTLS.AllowPlaintext}
	if settings.PeerTLS.Cert != "" {
		endpoint := tlsfiles.Peers(settings)
		reloader, err := certs.Open(endpoint.Files, endpoint.Options)
		if err != nil {
			return peerClient{}, fmt.Errorf("[peer_tls]: %w", err)
		}
		options.TLS = reloader.Server()
	}
	hello.Node, hello.Raft = settings.NodeID, settings.Advertise.Raft
	hello.Feature, hello.Instance = link.Feature, kit.Random.Uint64()
	return peerClient{link.NewPeers(link.NewSelf(hello), options)}, nil
}

// ask returns the response of a node. A failure is returned as the outcome Wait, with its reason.
func (c peerClient) ask(ctx context.Context, address string, request discovery.Request) discovery.Response {
	body, err := json.Marshal(request)
	if err != nil {
		panic("BUG: " + err.Error())
	}
	var response discovery.Response
	if body, err = c.peers.Discover(ctx, address, body); err == nil {
		err = json.Unmarshal(body, &response)
	}
	if err != nil {
		return discovery.Response{Outcome: discovery.Wait, Reason: err.Error()}
	}
	return response
}
