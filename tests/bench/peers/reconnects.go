//go:build linux

package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/xdg-go/scram"

	"github.com/chronik-go/chronik/internal/backoff"
)

const (
	stormCost = "CPU at once / one by one"
	// A client gives up an attempt after setupTimeout, and waits reconnectBackoff, as the Java client does.
	setupTimeout, reconnectBackoff = 10 * time.Second, 50 * time.Millisecond

	loginUser, loginPassword = "bench", "password of the benchmark"
)

var reconnectScenario = scenario{
	name: "reconnects", about: "5,000 clients log in with TLS and SCRAM, at once and one by one",
	metrics: []metric{
		{figure: stormCost, unit: "x"}, {figure: "time at once", unit: "s"}, {figure: "attempts per client"},
		{figure: "CPU per login", unit: "ms"},
	},
	run: func(ctx context.Context, b *bench, s *system) (figures, error) {
		single, err := b.logIn(ctx, s.name, 1)
		if err != nil {
			return nil, err
		}
		storm, err := b.logIn(ctx, s.name, b.sizes.logins)
		clients := float64(b.sizes.logins)
		return figures{
			stormCost: storm.cpu.Seconds() / single.cpu.Seconds(), "time at once": storm.took.Seconds(),
			"attempts per client": float64(storm.attempts) / clients,
			"CPU per login":       single.cpu.Seconds() * 1e3 / clients,
		}, err
	},
}

type logins struct {
	cpu, took time.Duration
	attempts  int64
}

// logIn connects all clients to a new node, so many at a time. They stay connected until the last is in.
func (b *bench) logIn(ctx context.Context, name string, concurrency int) (got logins, err error) {
	s, err := b.startWithSASL(ctx, name)
	if err != nil {
		return got, err
	}
	defer s.destroy()
	client, err := b.newLoginClient(s)
	if err != nil {
		return got, err
	}
	conns := make([]net.Conn, b.sizes.logins)
	defer func() {
		for _, conn := range conns {
			if conn != nil {
				_ = conn.Close() // The node is destroyed next.
			}
		}
	}()
	used, err := usageDuring(s.nodes, func() (time.Duration, error) {
		begun := time.Now()
		defer func() { got.took = time.Since(begun) }()
		return 0, inParallel(len(conns), concurrency, func(i int) (err error) {
			conns[i], err = client.connect(ctx)
			return err
		})
	})
	got.cpu, got.attempts = used.cpu, client.attempts.Load()
	return got, err
}

// startWithSASL starts a node whose TLS listener, the last table of its file, requires SCRAM.
func (b *bench) startWithSASL(ctx context.Context, name string) (*system, error) {
	made, err := makerOf(name)(ctx, b, 1)
	if err != nil {
		return nil, err
	}
	s, node := made[0], made[0].nodes[0]
	node.env = []string{"CHRONIK_ACCESS_FIRST_USER=" + loginUser + ":" + loginPassword}
	file := node.args[len(node.args)-1]
	settings, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, append(settings, "sasl = [\"SCRAM-SHA-512\"]\n"...), 0o600)
	}
	if err == nil {
		_, err = s.startTimed(ctx)
	}
	if err != nil {
		return nil, errors.Join(b.withLogs(s, err), s.destroy())
	}
	return s, nil
}

// loginClient stands for all clients. They share the key that is derived from the password.
type loginClient struct {
	address  string
	tls      *tls.Config
	scram    *scram.Client
	attempts atomic.Int64
}

func (b *bench) newLoginClient(s *system) (*loginClient, error) {
	certificate, err := os.ReadFile(b.certificate)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	client := &loginClient{address: s.tlsAddrs[0], tls: &tls.Config{RootCAs: roots}}
	client.scram, err = scram.SHA512.NewClient(loginUser, loginPassword, "")
	return client, err
}

func (c *loginClient) connect(ctx context.Context) (net.Conn, error) {
	for {
		c.attempts.Add(1)
		conn, err := tls.DialWithDialer(&net.Dialer{Timeout: setupTimeout}, "tcp", c.address, c.tls)
		if err == nil {
			if err = c.authenticate(rawConn{conn}); err == nil {
				return conn, nil
			}
			_ = conn.Close() // The attempt has failed already.
		}
		if ended := backoff.Sleep(ctx, reconnectBackoff); ended != nil {
			return nil, errors.Join(ended, err)
		}
	}
}

func (c *loginClient) authenticate(conn rawConn) error {
	handshake := &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: "SCRAM-SHA-512"}
	var agreed kmsg.SASLHandshakeResponse
	if err := errors.Join(conn.roundTrip(handshake, &agreed), kerr.ErrorForCode(agreed.ErrorCode)); err != nil {
		return err
	}
	conversation, challenge := c.scram.NewConversation(), kmsg.SASLAuthenticateResponse{}
	for {
		message, err := conversation.Step(string(challenge.SASLAuthBytes))
		if err != nil || conversation.Done() {
			return err
		}
		step := &kmsg.SASLAuthenticateRequest{SASLAuthBytes: []byte(message)}
		if err := conn.roundTrip(step, &challenge); err != nil {
			return err
		}
	}
}
