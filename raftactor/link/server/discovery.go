package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"

	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/wire"
)

// Proof says what the connection of a discovery request shows about its sender.
type Proof uint8

const (
	// CAOnly means that the CA has signed the sender's certificate, which may be that of an application.
	CAOnly Proof = iota
	// Unauthenticated means that the sender has shown no secret or certificate, and need not.
	Unauthenticated
	// Proven means that the sender has the peer secret or a node's certificate, or uses a Transport.
	Proven
)

// Discovery is a request that was sent with link.Peers.Discover.
type Discovery struct {
	From  link.Hello
	Host  string // the source of the connection; empty over a Transport
	Proof Proof
	Body  []byte
}

// serveDiscovery answers the discovery request that has opened a control stream.
func (h *handler) serveDiscovery(stream grpc.ServerStream, greet *wire.Item) error {
	ctx, request := stream.Context(), Discovery{From: *greet.Hello, Body: greet.Body}
	if from, known := peer.FromContext(ctx); known {
		request.Host, _, _ = net.SplitHostPort(from.Addr.String()) // The host is only for the audit log.
	}
	var err error
	if request.Proof, err = h.proofOf(ctx, greet.Hello); err != nil {
		return decline(stream, err)
	}
	return stream.SendMsg(&wire.Frame{Items: wire.Seal(keyOf(ctx), wire.Listener, h.discover(request))})
}

// proofOf returns an error if the certificate of a stream could never be accepted for the node of its hello.
func (h *handler) proofOf(stream context.Context, hello *link.Hello) (Proof, error) {
	switch {
	case h.isPlaintext(stream) && keyOf(stream) == nil:
		return Unauthenticated, nil
	case h.isPlaintext(stream):
		return Proven, nil
	}
	leaf, err := certificateOf(stream), h.authenticate(stream, hello)
	switch {
	case !slices.ContainsFunc(chainsOf(stream), permitsServers):
		return CAOnly, err
	case !names(leaf, hello.Raft):
		return CAOnly, fmt.Errorf("the certificate (%s) of node %d does not name its host %s: "+
			"correct it, or advertise.raft", pemfile.Describe(leaf), hello.Node, hostOf(hello.Raft))
	case err == nil || h.isJoinHost(hostOf(hello.Raft)):
		return Proven, nil
	}
	return CAOnly, nil
}

func (h *handler) isJoinHost(host string) bool {
	return slices.ContainsFunc(h.config.JoinHosts, func(pattern string) bool {
		matches, _ := path.Match(pattern, host) // A malformed pattern matches nothing.
		return matches
	})
}

func (h *handler) discover(request Discovery) []wire.Item {
	body, err := []byte(nil), errors.New("the node takes no discovery requests")
	if h.config.Discover != nil {
		body, err = h.config.Discover(request)
	}
	if err != nil {
		return []wire.Item{{Kind: wire.Refuse, Text: err.Error()}}
	}
	return []wire.Item{{Kind: wire.Chunk, Body: body}}
}

// postpones reports whether Config.Postpone drops a connection.
func (h *handler) postpones(hello *link.Hello) bool {
	return h.config.Postpone != nil && h.config.Postpone(*hello)
}
