package site

import (
	"context"
	"crypto/tls"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/memnet"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func load(t *testing.T, folder, text string) (*credential, error) {
	return loadCredential(authority.File(t, folder, "credentials.toml", []byte(text)), "site")
}

func TestACredentialGoesOnlyToItsHosts(t *testing.T) {
	found, err := load(t, t.TempDir(), `site.hosts = [" Kafka-*.Example ", "one.example:9093", "10.0.0.0/24", "::1"]`)
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]bool{
		"kafka-1.example:9092": true, "KAFKA-2.example:1": true, "one.example:9093": true, "10.0.0.7:9092": true,
		"[::1]:9092": true, "one.example:9092": false, "kafka-1.other.example:9092": false, "10.0.1.7:9092": false,
		"kafka-1.example.other:9092": false, "10.0.0.7.other:9092": false, "kafka-1.example": false,
	} {
		if err := found.admits(address); (err == nil) != want {
			t.Errorf("%s: got %v, want it admitted: %t", address, err, want)
		}
	}
}

func TestCredentialsAsPeopleSaveThem(t *testing.T) {
	folder := t.TempDir()
	authority.File(t, folder, "password.txt", []byte("\ufeffsecret \r\nnote"))
	found, err := load(t, folder, "\ufeff[Site]\r\nhosts = ['a']\r\nmechanism = ' scram-sha-512'\r\nuser = 'ann '\r\n"+
		"password_file = 'password.txt'\r\n")
	if err != nil || found.User != "ann" || found.Password != "secret " {
		t.Fatalf("got %+v, %v", found, err)
	}
	if mechanism, err := found.mechanism(); err != nil || mechanism.Name() != scram512 {
		t.Errorf("got %v, %v", mechanism, err)
	}
}

func TestAnEmbeddedNodeRefusesKerberosByName(t *testing.T) {
	found, err := load(t, t.TempDir(), "site = {hosts = ['a'], mechanism = 'gssapi', keytab = 'k'}")
	if err == nil {
		_, err = found.mechanism()
	}
	if !strings.Contains(fmt.Sprint(err), "GSSAPI in mirror.credentials_file needs chronik-server") {
		t.Errorf("got %v", err)
	}
}

func TestMistakesInCredentialsAreNamedWithoutThePassword(t *testing.T) {
	const login = "[site]\nuser = 'ann'\npassword = 'secret'\n"
	for text, want := range map[string]string{
		"[other]\npassword = 'secret'":                              "no table [site]",
		"[site]\npassword = secret":                                 "line 2 is malformed",
		"[site]\npasword = 'secret'":                                "line 2 has an unknown key",
		login + "hosts = ['a']\nmechanism = 'gssapi'\nkeytab = 'k'": "takes no password",
		login + "hosts = ['a']\nmechanism = 'plain'\nkeytab = 'k'":  "are for the mechanism GSSAPI",
		login + "mechanism = 'plain'":                               "hosts is missing",
		login + "hosts = ['a']":                                     "mechanism must be one of",
		login + "hosts = ['a']\nmechanism = 'oauthbearer'":          "token_url",
		login + "hosts = ['10.0.0.*']\nmechanism = 'plain'":         "10.0.0.0/24",
		"[site]\nhosts = ['a']\npassword_file = 'missing.txt'":      "password_file",
		"[site]\nhosts = ['a']\nmechanism = 'plain'\nuser = 'a'":    "needs user, and password",
	} {
		_, err := load(t, t.TempDir(), text)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestTLSChecksTheNameAndShowsTheCertificate(t *testing.T) {
	folder, ca := t.TempDir(), authority.New(t, "source")
	authority.File(t, folder, "ca.pem", ca.PEM())
	cert, key := ca.Issue(authority.Wish{}).Write(t, folder, "mirror")
	found, err := load(t, folder, "[site]\nhosts = ['*']\nca = 'ca.pem'\ncert = '"+filepath.Base(cert)+"'\nkey = '"+key+"'")
	if err != nil {
		t.Fatal(err)
	}
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{ca.Issue(authority.Wish{Hosts: []string{"kafka"}}).TLS(t)},
		ClientAuth:   tls.RequireAndVerifyClientCert, ClientCAs: ca.Pool(),
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	for address, want := range map[string]bool{"kafka:9092": true, "other:9092": false} {
		served := make(chan error, 1)
		go func() {
			client, err := listener.Accept()
			if err == nil {
				err = client.(*tls.Conn).HandshakeContext(context.Background())
				_ = client.Close()
			}
			served <- err
		}()
		socket, err := net.Dial("tcp", listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		_, err = found.encrypt(t.Context(), socket, address)
		if serverErr := <-served; (err == nil) != want || (serverErr == nil) != want {
			t.Errorf("%s: got %v, and %v at the server", address, err, serverErr)
		}
		_ = socket.Close()
	}
}

func TestACertificateWithOnlyACommonNameNeedsAnEmptyIdentificationAlgorithm(t *testing.T) {
	const key = "ssl.endpoint.identification.algorithm"
	folder, trusted := t.TempDir(), authority.New(t, "trusted")
	authority.File(t, folder, "ca.pem", trusted.PEM())
	for _, c := range []struct {
		line   string
		signer *authority.Authority
		want   string
	}{
		{"", trusted, "Common Name"}, {key + " = 'HTTPS'", trusted, "Common Name"}, {key + " = ''", trusted, "<nil>"},
		{`"` + key + `" = "none"`, trusted, "<nil>"}, {key + " = ''", authority.New(t, "other"), "unknown authority"},
		{key + " = 'off'", trusted, "neither https"},
	} {
		found, err := load(t, folder, "[site]\nhosts = ['kafka']\nca = 'ca.pem'\n"+c.line)
		if err == nil {
			err = handshake(t, found, c.signer.Issue(authority.Wish{Subject: pkix.Name{CommonName: "kafka"}}).TLS(t))
		}
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%q: got %v, want %q", c.line, err, c.want)
		}
	}
}

// handshake connects to a broker named kafka. A net.Pipe would block the alert of a client that refuses it.
func handshake(t *testing.T, found *credential, certificate tls.Certificate) error {
	network := memnet.New()
	listener, err := network.Listen(t.Context(), "tcp", "kafka:9093")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		if socket, err := listener.Accept(); err == nil {
			_ = tls.Server(socket, &tls.Config{Certificates: []tls.Certificate{certificate}}).Handshake() // The client tells.
		}
	}()
	socket, err := network.DialContext(t.Context(), "tcp", "kafka:9093")
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	_, err = found.encrypt(t.Context(), socket, "kafka:9093")
	return err
}
