package main

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// The node closes revoked connections, the files are in UTF-16, and the command's configuration has another
// certificate than the node, of the same CA.
func TestAnAdministratorChangesTheirOwnPassword(t *testing.T) {
	dir, ca := t.TempDir(), authority.New(t, "Example")
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, "node")
	other, otherKey := ca.Issue(authority.Wish{Hosts: []string{"other.example"}}).Write(t, dir, "other")
	roots := authority.File(t, dir, "ca.pem", ca.PEM())
	mechanisms := []string{config.ScramSHA256, config.ScramSHA512, config.Plain}
	running := startOnLoopback(t, func(n *testcluster.Node) {
		settings := &n.Config
		settings.Bind.Kafka, settings.Bind.Metrics = config.Off, config.Off
		settings.Access.ACLs, settings.Access.FirstUser, settings.Access.DisconnectRevoked = true, "root:first", true
		settings.Listeners = []config.Listener{{Name: "safe", Bind: "127.0.0.1:0", SASL: mechanisms}}
		settings.Listeners[0].TLS.Cert, settings.Listeners[0].TLS.Key = cert, key
	})
	text := fmt.Sprintf("bind = {kafka = 'off', metrics = 'off'}\n[[listeners]]\nname = 'safe'\nbind = %q\nsasl = ['PLAIN']\ntls = {cert = %q, key = %q}\n", running.Addr(), other, otherKey)
	node := " -u root -c " + configFile(t, text+fmt.Sprintf("[peer_tls]\ncert = %q\nkey = %q\nca = %q\n", other, otherKey, roots))
	utf16 := func(name, text string, order unicode.Endianness) string {
		encoded, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().Bytes([]byte(text + "\r\n"))
		if err != nil {
			t.Fatal(err)
		}
		return authority.File(t, dir, name, encoded)
	}
	profiles := utf16("profiles.toml", fmt.Sprintf("profile.p = {server = %q, ca = 'ca.pem', user = 'root'}", running.Addr()), unicode.LittleEndian)
	password := "first"
	expect := func(line string, status int, text string) {
		t.Helper()
		got := runWith(nil, nil, []string{"CHRONIK_PASSWORD=" + password, "CHRONIK_PROFILES=" + profiles}, strings.Fields(line)...)
		if output := got.stdout.String() + got.stderr.String(); got.status != status || !strings.Contains(output, text) {
			t.Fatalf("%s: got %d, %s, want %d, %q", line, got.status, output, status, text)
		}
	}
	expect("user list -u root -c "+configFile(t, text), exitFailed, "--ca")
	for i, login := range mechanisms {
		next := "äĊ" + login // One byte of Ċ in UTF-16 is a line feed.
		file := utf16(login, next, i%2 == 0)
		expect("user set root --new-password-file "+file+" --mechanism "+login+node, exitOK, "SCRAM-SHA-256, SCRAM-SHA-512")
		password = next
		expect("user list --mechanism SCRAM-SHA-256"+node, exitOK, "root")
		expect("user list --mechanism SCRAM-SHA-512 --profile p --password-file "+file, exitOK, "root")
	}
	expect("user delete root --yes --mechanism SCRAM-SHA-256"+node, exitOK, "you are logged in as")
	expect("debug bundle --cpu 0s -o "+dir+"/bundle.tgz"+node, exitFailed, "login was refused")
}
