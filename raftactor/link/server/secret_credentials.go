package server

import (
	"context"
	"errors"
	"fmt"
	"net"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	"github.com/chronik-go/chronik/raftactor/link/secret"
)

// secretCredentials are gRPC transport credentials that authenticate peers with the shared secret.
type secretCredentials struct{ authenticator *secret.Authenticator }

// ServerHandshake implements credentials.TransportCredentials.
func (p secretCredentials) ServerHandshake(conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, key, err := p.authenticator.Admit(conn)
	if err != nil {
		return nil, nil, err
	}
	return conn, identity{key: key}, nil
}

// ClientHandshake implements credentials.TransportCredentials. It is never called, because links authenticate
// in their dialer.
func (p secretCredentials) ClientHandshake(
	context.Context, string, net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, errors.New("BUG: got a server's credentials for a client")
}

// Info implements credentials.TransportCredentials.
func (p secretCredentials) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: identity{}.AuthType()}
}

// Clone implements credentials.TransportCredentials.
func (p secretCredentials) Clone() credentials.TransportCredentials { return p }

// OverrideServerName implements credentials.TransportCredentials.
func (p secretCredentials) OverrideServerName(string) error { return nil }

// identity is the result of the shared-secret handshake.
type identity struct {
	credentials.CommonAuthInfo
	key []byte // nil: the peer has no secret
}

// AuthType implements credentials.AuthInfo.
func (identity) AuthType() string { return "secret" }

// keyOf returns the key with which the hellos of a connection are sealed, nil if there is none.
func keyOf(stream context.Context) []byte {
	if from, known := peer.FromContext(stream); known {
		if who, is := from.AuthInfo.(identity); is {
			return who.key
		}
	}
	return nil
}

// logAuthFailure reports a peer that does not know the secret.
func (h *handler) logAuthFailure(host string, err error) {
	h.log.Error().Err(fmt.Errorf("%s %w", host, err)).Msg("refused a connection from another node")
}
