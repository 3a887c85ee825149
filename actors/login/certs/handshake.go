package certs

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"slices"
	"time"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/internal/pemfile"
)

// trialTimeout only ends a trial handshake that hangs. One takes milliseconds.
const trialTimeout = time.Minute

// trialConfigs returns the two sides of a trial handshake. The client of the peer port is a node with the
// same files. The client of any other listener trusts the end of the chain and has no certificate.
func (c *credentials) trialConfigs(options *Options) (server, client *tls.Config) {
	server, client = c.config.Clone(), c.config.Clone()
	server.SessionTicketsDisabled = true
	if !options.Peer || c.pinsOtherNodes(options.Hosts) {
		server.ClientAuth = min(server.ClientAuth, tls.RequestClientCert)
		client.Certificates, client.RootCAs = nil, poolOf(c.chain[len(c.chain)-1:])
	}
	client.InsecureSkipVerify = true // The function below verifies all but the name, which nameError does.
	client.VerifyConnection = func(state tls.ConnectionState) error {
		chain := state.PeerCertificates
		_, err := chain[0].Verify(x509.VerifyOptions{Roots: client.RootCAs, Intermediates: poolOf(chain[1:])})
		return err
	}
	return server, client
}

// pinsOtherNodes reports whether the nodes have self-signed certificates, and the CA file lists only those of
// the others. Such a file does not tell whether the others trust this node.
func (c *credentials) pinsOtherNodes(hosts []string) bool {
	return pemfile.Signed(c.chain[0], c.chain[0]) &&
		!slices.ContainsFunc(c.cas.CAs, func(ca *x509.Certificate) bool {
			return len(namesOf(ca)) == 0 || namesAny(ca, hosts)
		})
}

// handshake connects a client and a server in memory. A net.Pipe would not do: it has no buffer, so a side
// that sends an alert would block while the other side is still writing.
func handshake(server, client *tls.Config) (serverErr, clientErr error) {
	const address = "trial:1"
	ctx, cancel := context.WithTimeout(context.Background(), trialTimeout)
	defer cancel()
	network := memnet.New()
	listener, err := network.Listen(ctx, "tcp", address)
	if err != nil {
		return err, err
	}
	defer func() { _ = listener.Close() }() // Nothing in memory fails to close.
	near, err := network.DialContext(ctx, "tcp", address)
	if err != nil {
		return err, err
	}
	far, err := listener.Accept()
	if err != nil {
		return err, err
	}
	done := make(chan error, 1)
	go func() {
		done <- tls.Server(far, server).HandshakeContext(ctx)
		_ = far.Close()
	}()
	clientErr = tls.Client(near, client).HandshakeContext(ctx)
	_ = near.Close()
	return <-done, clientErr
}

// isRemote reports whether a handshake was ended by the other side, whose error then has the cause.
func isRemote(err error) bool {
	failed, is := errors.AsType[*net.OpError](err)
	return is && failed.Op == "remote error" || errors.Is(err, io.EOF)
}
