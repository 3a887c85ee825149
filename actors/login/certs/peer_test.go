package certs_test

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// TestNodesFollowTheFilesOfTheirLinks: two nodes with files of one authority connect, both get new certificates and
// then another authority, and each new connection is made with what is in the files then. The first one lives on.
func TestNodesFollowTheFilesOfTheirLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dirs, ca := []string{t.TempDir(), t.TempDir()}, authority.New(t, "Example")
		node := authority.Wish{Subject: pkix.Name{CommonName: "node"}, Hosts: server.Hosts}
		write := func() {
			for _, dir := range dirs {
				ca.Issue(node).Write(t, dir, "node")
				authority.File(t, dir, "ca.pem", ca.PEM())
			}
			time.Sleep(time.Minute)
		}
		write()
		var log lines
		var sides [2]*tls.Config
		for i, dir := range dirs {
			files := certs.Files{Cert: dir + "/node.pem", Key: dir + "/node.key", CA: dir + "/ca.pem", Clients: "required"}
			sides[i] = openWith(t, files, certs.Options{Peer: true, Log: zerolog.New(&log)}).Server()
		}
		connect := func() (*tls.Conn, error) {
			client, err := sides[0].GetConfigForClient(nil)
			if err != nil {
				t.Fatal(err)
			}
			return roundTripWith(t, sides[1], client)
		}
		first, err := connect()
		if err != nil {
			t.Fatal(err)
		}
		seen := map[string]bool{first.ConnectionState().PeerCertificates[0].SerialNumber.String(): true}
		for _, change := range []func(){func() {}, func() { ca = authority.New(t, "Another") }} {
			change()
			write()
			conn, err := connect()
			if err != nil {
				t.Fatalf("with changed files: %v\n%s", err, log.String())
			}
			presented := conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
			if seen[presented] {
				t.Error("the certificate is the one from before")
			}
			seen[presented] = true
		}
		if err := echo(first); err != nil {
			t.Errorf("the connection from before: %v", err)
		}
		otherCA := authority.New(t, "Other")
		for what, client := range map[string]*tls.Config{
			"no certificate": {RootCAs: ca.Pool()},
			"another CA":     {RootCAs: ca.Pool(), Certificates: []tls.Certificate{otherCA.Issue(node).TLS(t)}},
			"old TLS": {RootCAs: ca.Pool(), Certificates: []tls.Certificate{ca.Issue(node).TLS(t)},
				MaxVersion: tls.VersionTLS12},
		} {
			if _, err := roundTripWith(t, sides[1], client); err == nil {
				t.Errorf("%s came in", what)
			}
		}
	})
}
