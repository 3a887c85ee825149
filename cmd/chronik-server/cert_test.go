package main

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"
)

func TestCertSaysWhatToCopyAtEachStep(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "certs")
	cert := func(status int, args ...string) string {
		t.Helper()
		return command(t, status, slices.Concat([]string{"cert"}, args, []string{"--dir", dir})...)
	}
	expect(t, cert(exitFailed, "node", "a.example"), "cert ca creates one")
	expect(t, cert(exitUsage, "ca", "--days", "0"), "1 to 36500")
	expect(t, cert(exitOK, "ca", "--days", "100"), "written", "off the nodes")
	expect(t, cert(exitOK, "ca"), "days left")
	expect(t, cert(exitUsage, "node", "a.example:9092"), "without a port")
	expect(t, cert(exitOK, "node", "a.example", "::1", "--also", "10.0.0.1,lb.example"), "a.example,lb.example,10.0.0.1",
		"a.example.key to a.example as /etc/chronik/node.key", "__1.pem to ::1 as", "only until its CA expires")
	expect(t, cert(exitOK, "client", "ann"), "CN=ann", "ann.key to the client ann")
	expect(t, cert(exitOK, "renew", "ann"), "ann.pem to the client ann")
	cert(exitOK, "client", "bob")
	expect(t, cert(exitOK, "revoke", "bob"), "revoked", "crl.pem to every node as /etc/chronik/crl.pem")
	expect(t, cert(exitFailed, "client", "bob"), "bob.key is revoked")
	expect(t, cert(exitUsage, "revoke", "nobody"), "no certificate named")

	expect(t, cert(exitOK, "replace-ca", "add"), "ca.pem to every node", "ca.pem to every client", "replace-ca switch")
	expect(t, cert(exitFailed, "replace-ca", "finish"), "switch first")
	expect(t, cert(exitUsage, "replace-ca", "switch", "--days", "5"), "belongs to the step add")
	expect(t, cert(exitOK, "replace-ca", "switch"), "a.example.pem to a.example", "ann.pem to the client ann")
	expect(t, cert(exitOK, "show"), "replace-ca finish")
	expect(t, cert(exitOK, "replace-ca", "finish"), "ca.pem to every node")

	var shown struct {
		Certificates []struct{ Kind, Issuer string }
	}
	text := cert(exitOK, "show", filepath.Join(dir, "ann.pem"), "--json")
	if err := json.Unmarshal([]byte(text), &shown); err != nil || len(shown.Certificates) != 1 ||
		shown.Certificates[0].Kind != "client" || shown.Certificates[0].Issuer != "CN=chronik-ca-2" {
		t.Errorf("got %s (%v), want a client of the new CA", text, err)
	}
}
