package admin

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/kit/kittest"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func serverTLS(t *testing.T) (server, client *tls.Config) {
	t.Helper()
	ca := authority.New(t, "Example")
	pair := ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).TLS(t)
	return &tls.Config{Certificates: []tls.Certificate{pair}}, &tls.Config{RootCAs: ca.Pool(), ServerName: "127.0.0.1"}
}

func TestWithACertificateOnlyHTTPSIsServed(t *testing.T) {
	system := newSystem(t)
	owner := kittest.NewProbe(system, "owner")
	o := options()
	o.Owner = owner.Address
	var trusting *tls.Config
	o.TLS, trusting = serverTLS(t)
	system.Spawn("admin", Spec(o))
	address := kittest.Expect[Opened](t, owner, patience).Addr.String()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trusting}, Timeout: patience}
	defer client.CloseIdleConnections()
	for url, want := range map[string]string{
		"https://" + address + "/healthz": "ok", "http://" + address + "/healthz": "HTTP request to an HTTPS server",
	} {
		response, err := client.Get(url)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(response.Body)
		_ = response.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("%s: got %q, want %s", url, body, want)
		}
	}
}

// TestQuietEncryptedConnectionsKeepNobodyOut: clients hold all slots that never begin a handshake, or say nothing
// after it.
func TestQuietEncryptedConnectionsKeepNobodyOut(t *testing.T) {
	inner, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	config, trusting := serverTLS(t)
	limited := bound(inner, maxConnections)
	server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}), ConnState: limited.trackState}
	done := make(chan error, 1)
	go func() { done <- server.Serve(encrypted(limited, config)) }()
	defer func() { _ = server.Close(); <-done }()
	for range maxConnections {
		silent, err := net.Dial("tcp", inner.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = silent.Close() }()
	}
	for range 20 {
		shaken, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", inner.Addr().String(), trusting)
		if err != nil {
			t.Fatalf("a client is kept out: %v", err)
		}
		defer func() { _ = shaken.Close() }()
	}
}
