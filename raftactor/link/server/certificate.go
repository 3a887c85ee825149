package server

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/link/secret"
)

// tlsCredentials leave the connections that do not begin with a TLS handshake to other credentials, which
// admit or refuse them.
type tlsCredentials struct {
	credentials.TransportCredentials
	plaintext credentials.TransportCredentials
}

// ServerHandshake implements credentials.TransportCredentials. gRPC has set a deadline for it.
func (c tlsCredentials) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	first := make([]byte, 1)
	if _, err := io.ReadFull(raw, first); err != nil {
		return nil, nil, err
	}
	if first[0] != secret.TLSHandshake {
		return c.plaintext.ServerHandshake(secret.Rewind(raw, first))
	}
	return c.TransportCredentials.ServerHandshake(secret.Rewind(raw, first))
}

// Clone implements credentials.TransportCredentials.
func (c tlsCredentials) Clone() credentials.TransportCredentials { return c }

// isPlaintext reports whether a stream is without TLS, and this node allows that.
func (h *handler) isPlaintext(stream context.Context) bool {
	from, known := peer.FromContext(stream)
	return h.config.TLS == nil || h.config.Peers.AllowsPlaintext() && known && from.AuthInfo.AuthType() != "tls"
}

// chainsOf returns the verified chains of the peer of a stream, each with the peer's certificate first.
func chainsOf(stream context.Context) [][]*x509.Certificate {
	if from, known := peer.FromContext(stream); known {
		if info, is := from.AuthInfo.(credentials.TLSInfo); is {
			return info.State.VerifiedChains
		}
	}
	return nil
}

// certificateOf returns the verified certificate of the peer of a stream. It is nil without TLS.
func certificateOf(stream context.Context) *x509.Certificate {
	if chains := chainsOf(stream); len(chains) > 0 {
		return chains[0][0]
	}
	return nil
}

// authenticate returns an error unless the certificate of a stream names the node of its hello. The handshake
// has only shown that the CA signed the certificate, and that CA may also sign the certificates of clients.
// The address in the hello proves nothing by itself, since the peer chooses it.
func (h *handler) authenticate(stream context.Context, hello *link.Hello) error {
	if h.isPlaintext(stream) {
		return nil
	}
	leaf, local := certificateOf(stream), h.config.Self.Hello()
	if leaf == nil {
		return fmt.Errorf("node %d has presented no verified certificate", hello.Node)
	}
	if !slices.ContainsFunc(chainsOf(stream), permitsServers) {
		return fmt.Errorf("the certificate (%s) that is presented for node %d is one for clients only; "+
			"that of [peer_tls] needs the usages serverAuth and clientAuth", pemfile.Describe(leaf), hello.Node)
	}
	known := h.addresses(hello.Node)
	// A certificate that also names this node is shared by the cluster, and stands for any of its hosts.
	shared := names(leaf, local.Raft) && names(leaf, hello.Raft) &&
		(len(known) == 0 || hostOf(local.Raft) != hostOf(hello.Raft))
	switch {
	case shared || names(leaf, known...) || h.confirmedByPeers(stream, hello.Node, leaf):
		return nil
	case len(known) == 0:
		return fmt.Errorf("node %d knows no address of node %d (%s) to check its certificate (%s) against: add it "+
			"to [[peers]], or to the cluster with cluster add-node",
			local.Node, hello.Node, hello.Raft, pemfile.Describe(leaf))
	}
	return fmt.Errorf("the certificate (%s) that is presented for node %d does not name its host %s; if that "+
		"node has moved, correct [[peers]] on node %d",
		pemfile.Describe(leaf), hello.Node, hostOf(known[0]), local.Node)
}

func permitsServers(chain []*x509.Certificate) bool {
	return !slices.ContainsFunc(chain, func(one *x509.Certificate) bool {
		return !pemfile.Permits(one, x509.ExtKeyUsageServerAuth)
	})
}

// names reports whether a certificate is valid for the host of one of the addresses.
func names(leaf *x509.Certificate, addresses ...string) bool {
	return leaf != nil && slices.ContainsFunc(addresses, func(address string) bool {
		return leaf.VerifyHostname(hostOf(address)) == nil
	})
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // A malformed address has no host, and no certificate names it.
	return strings.TrimSuffix(strings.ToLower(host), ".")
}
