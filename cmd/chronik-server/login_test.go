package main

import (
	"crypto/x509/pkix"
	"fmt"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestCommandsLogInToTheHTTPListener(t *testing.T) {
	dir, ca := t.TempDir(), authority.New(t, "Example")
	cert, key := ca.Issue(authority.Wish{Hosts: []string{"127.0.0.1"}}).Write(t, dir, "node")
	ops, opsKey := ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "ops"}}).Write(t, dir, "ops")
	roots := authority.File(t, dir, "ca.pem", ca.PEM())
	running := startOnLoopback(t, func(n *testcluster.Node) {
		settings := &n.Config
		settings.Remote.URL = "/bucket"
		settings.Access.ACLs, settings.Access.FirstUser, settings.Access.SuperUsers = true, "root:p: ä", "User:CN=ops"
		settings.Admin.RequireLogin, settings.Admin.Faults, settings.Admin.APIKey = true, true, testKey
		settings.Admin.TLS = config.AdminTLS{Cert: cert, Key: key, CA: roots, Clients: "requested"}
		if err := vfs.MkdirAllSync(n.Disk, settings.Remote.URL); err != nil {
			t.Fatal(err)
		}
	})
	url := "https://" + running.AdminAddr()
	file := configFile(t, fmt.Sprintf("bind = {kafka = %q, metrics = %q}\nadmin.tls = {cert = %q, key = %q}\n", running.Addr(), running.AdminAddr(), cert, key))
	profiles := authority.File(t, dir, "profiles.toml", fmt.Appendf(nil,
		"profile.kafka.server = %q\nprofile.full = {server = %[1]q, admin_url = %q, ca = 'ca.pem', user = 'root', password = 'p: ä'}\n", running.Addr(), url))
	fill := strings.NewReplacer("NODE", "-c "+file, "URL", "--admin-url "+url+" --ca "+roots, "OPS", "--cert "+ops+" --cert-key "+opsKey)
	expect := func(line string, status int, text string, environ ...string) {
		t.Helper()
		environ = append(environ, "CHRONIK_PROFILES="+profiles, "CHRONIK_SERVER="+running.Addr())
		got := runWith(nil, nil, environ, strings.Fields(fill.Replace(line))...)
		if output := got.stdout.String() + got.stderr.String(); got.status != status || !strings.Contains(output, text) {
			t.Fatalf("%s with %q: got %d, %s, want %d, %q", line, environ, got.status, output, status, text)
		}
	}
	const password = "CHRONIK_PASSWORD=p: ä"
	for _, command := range []string{"cluster status --wait 1m", "tree", "fault clear", "client list", "backup list"} {
		expect(command+" URL", exitFailed, "log in with --user")
		expect(command+" NODE", exitFailed, "--user") // the node's own certificate has no ACLs
		expect(command+" NODE --user root", exitUsage, "CHRONIK_PASSWORD")
		expect(command+" NODE --user root", exitFailed, "password is wrong", "CHRONIK_PASSWORD=wrong")
		expect(command+" NODE --user root", exitOK, "", password)
		expect(command+" NODE", exitOK, "", password, "CHRONIK_USER=root")
		expect(command+" NODE --user root", exitOK, "", "CHRONIK_ADMIN_API_KEY="+testKey)
		expect(command+" NODE OPS", exitOK, "")
		expect(command+" URL OPS", exitOK, "")
		expect(command+" URL --mechanism oauthbearer", exitFailed, "does not accept OAUTHBEARER", "CHRONIK_PASSWORD=token")
		expect(command+" --profile full", exitOK, "")
		expect(strings.TrimSuffix(command, " --wait 1m")+" --profile kafka", exitFailed, "--ca")
	}
	keyFile := "CHRONIK_ADMIN_API_KEY_FILE=" + authority.File(t, t.TempDir(), "key", []byte(testKey+"\r\n"))
	for _, command := range []string{"tree NODE", "tree URL"} {
		expect(command, exitOK, "", keyFile)
		expect(command, exitUsage, "key-not", keyFile+"-not")
		expect(command, exitUsage, "keep one of them", keyFile, "CHRONIK_ADMIN_API_KEY="+testKey)
	}
	expect("cluster ready NODE", exitOK, "ready")
	expect("cluster ready --healthy --wait 1m NODE", exitOK, "ready")
	expect("cluster live NODE", exitOK, "live")
	expect("cluster can-stop NODE", exitOK, "can be stopped")
	expect("cluster ready URL", exitOK, "ready", "CHRONIK_USER=root")
	expect("tree --watch URL", exitFailed, "--user")
	expect("tree --admin-url "+url, exitFailed, "--ca")
	expect("tree --admin-url https://root:x@"+running.AdminAddr(), exitUsage, "without a user")
	expect("tree --ca "+roots+" --admin-url "+strings.Replace(url, "127.0.0.1", "localhost", 1), exitFailed, "for another host")
	expect("client kill --of Group:pay NODE", exitUsage, "is a role")
	expect("client list --of Group:pay NODE", exitUsage, "is a role")
	expect("tree NODE URL", exitUsage, "give one of them")
	for i, where := range []string{"NODE", "URL --server " + running.Addr()} {
		line := fmt.Sprintf("debug bundle --cpu 0s --user root -o %s/%d.tgz %s", dir, i, where)
		expect(line, exitOK, "admin.pprof = true", password) // only an authorized caller learns that
	}
}
