package conn_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/storage/vfs"
)

// secure puts TLS over a client's connection, without a handshake yet.
func (c *client) secure(config *tls.Config) *client {
	return &client{Conn: tls.Client(c.Conn, config), t: c.t, format: c.format, wait: c.wait}
}

// serveTLS starts a server whose clients need no certificate, and returns how to connect to it.
func serveTLS(t testing.TB, n network, fs vfs.FS, settings conn.Settings) (*server, *tls.Config) {
	town := newAuthority(t)
	listenerConfig := conn.ListenerConfig{Name: "test", TLS: town.server(tls.NoClientCert)}
	return serveAt(t, n, listenerConfig, fs, settings, zerolog.Nop()), town.client()
}

// What is sent over TLS arrives whole, in both versions: small and large, one by one and in a row.
func TestTLSCarriesRequestsAndRepliesOfAllSizes(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		t.Run(tls.VersionName(version), func(t *testing.T) {
			s, config := serveTLS(t, loopback(), vfs.OS(), conn.Settings{})
			s.CreateTopic("orders", 3, map[string]string{"max.message.bytes": "15000000"})
			config.MaxVersion = version
			c := s.dial().secure(config)
			for i, size := range []int{10, 20_000, 3_000_000} {
				topic := fetchOf(12, "orders", int32(i), 0)
				topic.Topics[0].Partitions[0].PartitionMaxBytes = 10 << 20
				records := batchOf(string(bytes.Repeat([]byte{byte('a' + i)}, size)))
				if code := codeOf(t, c.roundTrip(produceOf(9, -1, "orders", int32(i), records))); code != 0 {
					t.Fatal(code)
				}
				got := c.fetch(topic).Topics[0].Partitions[0].RecordBatches
				if len(got) != len(records) || !bytes.Equal(got[61:], records[61:]) { // the broker stamps the header
					t.Errorf("%d bytes came back as %d", len(records), len(got))
				}
			}
			versions := kmsg.NewPtrApiVersionsRequest()
			versions.Version = 2
			const count = 300
			first := c.last + 1
			go func() {
				for range count {
					c.send(versions)
				}
			}()
			for i := range int32(count) {
				c.receive(first+i, versions)
			}
		})
	}
}

// A certificate names the client, and so decides what it may do.
func TestCertificatesNameClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town := newAuthority(t)
		s := serveAt(t, inMemory(), conn.ListenerConfig{
			Name: "test", TLS: town.server(tls.VerifyClientCertIfGiven),
			CertPrincipal: func(shown *x509.Certificate) (string, error) {
				switch {
				case shown == nil:
					return "User:ANONYMOUS", nil
				case shown.Subject.CommonName == "nameless":
					return "", errors.New("no rule fits")
				}
				return "User:" + shown.Subject.CommonName, nil
			},
		}, vfs.NewMem(), conn.Settings{}, zerolog.Nop())
		s.CreateTopic("orders", 1, nil)
		s.Env.Settings.Access.Enforced, s.Env.Settings.Access.SuperUsers = true, []string{"User:ann"}
		hour := time.Now().Add(time.Hour)
		for name, may := range map[string]bool{"ann": true, "bob": false, "": false} {
			config := town.client()
			if name != "" {
				config = town.client(town.sign(name, hour))
			}
			c := s.dial().secure(config)
			if code := codeOf(t, c.roundTrip(produceOf(9, -1, "orders", 0, batchOf("v")))); (code == 0) != may {
				t.Errorf("%q got %v for a write", name, code)
			}
			if code := codeOf(t, c.roundTrip(fetchOf(12, "orders", 0, 0))); (code == 0) != may {
				t.Errorf("%q got %v for a read", name, code)
			}
		}
		c := s.dial().secure(town.client(town.sign("nameless", hour)))
		_ = c.Conn.(*tls.Conn).Handshake() // with TLS 1.3 it may succeed on the client's side
		c.expectEnd()
	})
}

// A certificate that lets nobody in is a login that failed, and recorded as one, with the name in it.
func TestCertificatesThatAreRefusedAreRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town, elsewhere := newAuthority(t), newAuthority(t)
		s := serveAt(t, inMemory(), conn.ListenerConfig{
			Name: "test", TLS: town.server(tls.RequireAndVerifyClientCert),
			CertPrincipal: func(shown *x509.Certificate) (string, error) {
				if shown.Subject.CommonName == "nameless" {
					return "", errors.New("no rule fits")
				}
				return "User:" + shown.Subject.CommonName, nil
			},
		}, vfs.NewMem(), conn.Settings{}, zerolog.Nop())
		events := kittest.NewProbe(s.System, "audit")
		s.Env.Audit = audit.NewRecorder(events.Address)
		hour := time.Now().Add(time.Hour)
		for _, one := range []struct {
			shown tls.Certificate
			claim string
		}{{elsewhere.sign("mallory", hour), "User:mallory"}, {town.sign("nameless", hour), ""}} {
			config := town.client()
			config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				return &one.shown, nil
			}
			_ = s.dial().secure(config).Conn.(*tls.Conn).Handshake() // with TLS 1.3 it may succeed on the client's side
			got := fmt.Sprintf("%+v", events.Next(t, patience))
			if !strings.Contains(got, "Principal:"+one.claim+" ") || !strings.Contains(got, "SSL") {
				t.Errorf("got %s, want a failed login of %q", got, one.claim)
			}
		}
	})
}

// Each way not to come in happens three times. It costs that one connection, and leaves one line.
func TestWhoDoesNotComeInByTLSLeavesOneLineThatSaysWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		town, elsewhere := newAuthority(t), newAuthority(t)
		hour := time.Now().Add(time.Hour)
		good := town.client(town.sign("ann", hour))
		untrusted := town.client(elsewhere.sign("ann", hour))
		untrusted.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &untrusted.Certificates[0], nil // though the server names another authority
		}
		for name, one := range map[string]struct {
			config *tls.Config
			reason string
		}{
			"a plain client":                  {nil, "without TLS"},
			"no certificate":                  {town.client(), "didn't provide a certificate"},
			"a certificate that has ended":    {town.client(town.sign("ann", time.Now().Add(-time.Hour))), "expired"},
			"a certificate of another place":  {untrusted, "unknown authority"},
			"a client that does not trust us": {elsewhere.client(elsewhere.sign("ann", hour)), "remote error"},
		} {
			var log notes
			listenerConfig := conn.ListenerConfig{Name: "test", TLS: town.server(tls.RequireAndVerifyClientCert)}
			s := serveAt(t, inMemory(), listenerConfig, vfs.NewMem(), conn.Settings{}, zerolog.New(&log))
			other := s.dial().secure(good)
			other.roundTrip(kmsg.NewPtrApiVersionsRequest())
			for range 3 {
				c := s.dial()
				if one.config == nil {
					c.send(kmsg.NewPtrApiVersionsRequest())
				} else {
					c = c.secure(one.config)
					_ = c.Conn.(*tls.Conn).Handshake() // with TLS 1.3 it may succeed on the client's side
				}
				c.expectEnd()
			}
			s.Eventually(func() bool { return s.shared.Metrics.Open() == 1 })
			if lines := log.all(); len(lines) != 1 || !strings.Contains(lines[0], one.reason) {
				t.Errorf("%s: got %q, want one line with %q", name, lines, one.reason)
			}
			other.roundTrip(kmsg.NewPtrApiVersionsRequest())
		}
	})
}

// The end of a connection is told by TLS, too. Else a client could not tell it from an attack.
func TestTLSEndsWithANotice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, config := serveTLS(t, inMemory(), vfs.NewMem(), conn.Settings{MaxIdle: 200 * time.Millisecond})
		c := s.dial().secure(config)
		c.roundTrip(kmsg.NewPtrApiVersionsRequest())
		if _, err := c.tryFrame(); err != io.EOF {
			t.Errorf("an idle connection ended with %v", err)
		}
		c = s.dial().secure(config)
		c.roundTrip(kmsg.NewPtrApiVersionsRequest())
		if err := c.Conn.(*tls.Conn).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if _, err := c.tryFrame(); err != io.EOF {
			t.Errorf("a connection that the client closed ended with %v", err)
		}
	})
}

// Clients that stop in the middle of a handshake, and such that never read, do not last.
func TestStalledTLSClientsAreClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, config := serveTLS(t, inMemory(), vfs.NewMem(), conn.Settings{
			MaxLogin: 300 * time.Millisecond, MaxWriteStall: 300 * time.Millisecond, MaxQueuedBytes: 64 << 10,
		})
		s.dial().expectEnd()
		half := s.dial()
		if _, err := half.Write([]byte{0x16, 3, 1, 2, 0, 1, 0}); err != nil {
			t.Fatal(err)
		}
		half.expectEnd()

		deaf := s.dial()
		deaf = deaf.secure(config)
		request := kmsg.NewPtrApiVersionsRequest()
		request.Version = 2
		many := bytes.Repeat(deaf.format.AppendRequest(nil, request, 1), 1000)
		ended := make(chan error, 1)
		go func() {
			for {
				if _, err := deaf.Write(many); err != nil {
					ended <- err
					return
				}
			}
		}()
		select {
		case <-ended:
		case <-time.After(patience):
			t.Fatal("a client that never reads is borne with for ever")
		}
	})
}
