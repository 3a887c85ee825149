package embedding

import (
	"context"
	"crypto/tls"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/chronik-go/chronik/actors/broker"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// traffic counts what passes through the connections of a Remote.
type traffic struct {
	dials, open, bytesRead atomic.Int64
	requests               [256]atomic.Int64 // by API key; meaningless with TLS
}

type countedConn struct {
	net.Conn
	*traffic
	closed sync.Once
}

// Write takes a millisecond, and expects one whole request.
func (c *countedConn) Write(frame []byte) (int, error) {
	c.requests[frame[5]].Add(1)
	if frame[0] == 0 { // TLS holds a mutex while it writes, which would stop virtual time
		time.Sleep(time.Millisecond)
	}
	return c.Conn.Write(frame)
}

func (c *countedConn) Read(to []byte) (int, error) {
	n, err := c.Conn.Read(to)
	c.bytesRead.Add(int64(n))
	return n, err
}

func (c *countedConn) Close() error {
	c.closed.Do(func() { c.open.Add(-1) })
	return c.Conn.Close()
}

// connectRemote returns a program without a node, on the host "client" in the network of server.
func connectRemote(server *program, o broker.RemoteOptions) (*program, *traffic) {
	p, wire := newProgram(server.t, server.network), new(traffic)
	if o.Seeds == nil {
		o.Seeds = []string{"node-1:9092"}
	}
	o.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := p.network.Host("client").DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		wire.dials.Add(1)
		wire.open.Add(1)
		return &countedConn{Conn: conn, traffic: wire}, nil
	}
	p.kafka = p.system.Root.Spawn(broker.Remote(o))
	return p, wire
}

// startSecured returns a node with TLS, SCRAM and sessions of 30 s, and the options that connect to it.
func startSecured(t *testing.T) (*program, broker.RemoteOptions) {
	ca := authority.New(t, "authority")
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"node-1"}}).Write(t, t.TempDir(), "server")
	server := startCluster(t, 1, configure(func(c *config.Config) {
		c.Access.FirstUser, c.Access.Reauthenticate = "app:the password", 30*time.Second
		c.Listeners = []config.Listener{{
			Name: "secure", Bind: "node-1:9094", SASL: []string{config.ScramSHA256},
			TLS: config.ListenerTLS{Cert: cert, Key: key},
		}}
	}))[0]
	return server, broker.RemoteOptions{
		Seeds: []string{"node-1:9094"}, TLS: &tls.Config{RootCAs: ca.Pool()},
		SASL: scram.Auth{User: "app", Pass: "the password"}.AsSha256Mechanism(),
	}
}

func TestRemoteReauthenticatesOnItsConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, wire := connectRemote(startSecured(t))
		p.createTopic("orders", 2)
		var got collector
		p.group(billing, got.handle)
		p.sendNumbers("orders", 0, 50)
		got.expectNumbers(t, 0, 50)
		before := wire.dials.Load()
		for i, pause := range []time.Duration{10, 15, 10, 40} {
			time.Sleep(pause * time.Second)
			p.sendNumbers("orders", 50*(i+1), 50*(i+2))
		}
		got.expectNumbers(t, 0, 250)
		if n := wire.dials.Load() - before; n > 0 {
			t.Errorf("got %d new connections, want none", n)
		}
	})
}

func TestRemoteNamesWhyItCannotConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, valid := startSecured(t)
		wrong := scram.Auth{User: "app", Pass: "another"}
		for text, change := range map[string]func(*broker.RemoteOptions){
			"offers [SCRAM-SHA-256]": func(o *broker.RemoteOptions) { o.SASL = wrong.AsSha512Mechanism() },
			"RemoteOptions.SASL":     func(o *broker.RemoteOptions) { o.SASL = nil },
			"RemoteOptions.TLS":      func(o *broker.RemoteOptions) { o.TLS = nil },
			"unknown authority": func(o *broker.RemoteOptions) {
				o.Seeds, o.TLS = []string{"dead:9094,node-1:9094"}, &tls.Config{RootCAs: authority.New(t, "other").Pool()}
			},
		} {
			options := valid
			change(&options)
			p, _ := connectRemote(server, options)
			expectError(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err, text)
		}
		valid.SASL = wrong.AsSha256Mechanism()
		p, wire := connectRemote(server, valid)
		const failed = protocol.SaslAuthenticationFailed
		expectCode(t, ask[broker.Ready](p, p.kafka, broker.Await{}).Err, failed)
		expectCode(t, p.sendAll(broker.Send{Topic: "orders"})[0].Err, failed)
		expectCode(t, ask[broker.Ready](p, p.group(billing, nil), broker.Await{}).Err, failed)
		if time.Sleep(30 * time.Second); wire.dials.Load() > 15 {
			t.Errorf("tried the wrong password %d times in 30s", wire.dials.Load())
		}
	})
}

func TestRemoteSkipsADeadFirstSeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.network.Host("silent").Cut()
		for _, dead := range []string{"refusing", "silent"} {
			begun := time.Now()
			p, _ := connectRemote(server, broker.RemoteOptions{Seeds: []string{dead + ":9092, node-1:9092"}})
			var got collector
			p.sendNumbers(dead, 0, 50)
			p.group(broker.GroupOptions{Name: dead, Topics: []string{dead}, ExactlyOnce: true}, got.handle)
			got.expectNumbers(t, 0, 50)
			if took := time.Since(begun); took > 14*time.Second {
				t.Errorf("%s seed: took %v, want one dial timeout each for the producer and the group", dead, took)
			}
		}
	})
}

func TestRemoteWaitsForItsQuotaWithoutReconnecting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := startCluster(t, 1)[0]
		server.createTopic("orders", 1)
		results, err := server.admin().AlterClientQuotas(t.Context(), []kadm.AlterClientQuotaEntry{{
			Entity: kadm.ClientQuotaEntity{{Type: "client-id", Name: new("limited")}},
			Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1000}},
		}})
		must(t, err)
		must(t, results[0].Err)
		p, wire := connectRemote(server, broker.RemoteOptions{ClientID: "limited"})
		begun := time.Now()
		for range 4 { // each record is throttled for longer than a request may take
			must(t, p.sendAll(broker.Send{Topic: "orders", Value: make([]byte, 40_000)})[0].Err)
		}
		if took, n := time.Since(begun), wire.requests[kmsg.Produce].Load(); took < 80*time.Second || n != 4 {
			t.Errorf("got %d Produce requests in %v, want 4 in at least 80s", n, took)
		}
	})
}
