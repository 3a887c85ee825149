package main

import (
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// TestCommandsReachANodeWithTLS asks nodes with and without TLS by configurations that fit them, or do not.
func TestCommandsReachANodeWithTLS(t *testing.T) {
	dir, ca, otherCA := t.TempDir(), authority.New(t, "Example"), authority.New(t, "Elsewhere")
	wish := authority.Wish{Hosts: []string{"node.example"}}
	cert, key := ca.Issue(wish).Write(t, dir, "node")
	otherCert, _ := otherCA.Issue(wish).Write(t, dir, "otherCert")
	authorities := authority.File(t, dir, "ca.pem", ca.PEM())
	otherCAFile := authority.File(t, dir, "otherCAFile.pem", otherCA.PEM())
	own := fmt.Sprintf("admin.tls = {cert = %q, key = %q}\n", cert, key)
	for _, one := range []struct {
		about  string
		node   certs.Files
		config string
		want   string // of the error; empty: it is answered
	}{
		{"both", certs.Files{Cert: cert, Key: key}, own, ""},
		{"neither", certs.Files{}, "", ""},
		{"the node only", certs.Files{Cert: cert, Key: key}, "", "speaks HTTPS, but this configuration has no admin.tls.cert"},
		{"the command only", certs.Files{}, own, "speaks plain HTTP, but this configuration has admin.tls.cert"},
		{"another certificate", certs.Files{Cert: cert, Key: key}, fmt.Sprintf("admin.tls.cert = %q\n", otherCert), "has to fit the node"},
		{"the CA of the peers", certs.Files{Cert: cert, Key: key}, fmt.Sprintf("admin.tls.cert = %q\npeer_tls = {cert = %q, key = %q, ca = %q}\n", otherCert, cert, key, authorities), ""},
		{"client certificates", certs.Files{Cert: cert, Key: key, CA: authorities, Clients: "required"}, own, ""},
		{"client certificates of others", certs.Files{Cert: cert, Key: key, CA: otherCAFile, Clients: "required"}, own, "refuses the certificate of this command"},
	} {
		node := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if sent := r.Header.Get(admin.APIKeyHeader) == testKey; sent == (r.URL.Path == "/readyz") {
				t.Errorf("%s: got the key for %s: %v", one.about, r.URL.Path, sent)
			}
			fmt.Fprint(w, `{"node_id": 1, "problems": []}`)
		}))
		if one.node.Cert != "" {
			keeper, err := certs.Open(one.node, certs.Options{})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(keeper.Close)
			node.Listener = tls.NewListener(node.Listener, keeper.Server())
		}
		node.Config.ErrorLog = log.New(io.Discard, "", 0)
		node.Start()
		t.Cleanup(node.Close)
		_, port, _ := net.SplitHostPort(node.Listener.Addr().String())
		file := configFile(t, fmt.Sprintf("bind.metrics = '0.0.0.0:%s'\nadmin.api_key = %q\n%s", port, testKey, one.config))
		if one.about == "another certificate" {
			if got := runWith(nil, nil, nil, "cluster", "ready", "--healthy", "-c", file); got.status != exitOK {
				t.Errorf("a probe during a renewal: got %d, %s", got.status, &got.stderr)
			}
		}
		got := runWith(nil, nil, nil, "cluster", "status", "-c", file)
		if one.want == "" && got.status != exitOK || !strings.Contains(got.stderr.String(), one.want) {
			t.Errorf("%s: got %d, %s%s, want %q", one.about, got.status, &got.stdout, &got.stderr, one.want)
		}
	}
}

func TestCommandsBehindAProxyThatDropsHeaders(t *testing.T) {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node_id": 1, "problems": ["slow"], "nodes": [{"id": 2, "registered": true, "alive": true}]}`)
	}))
	defer proxy.Close()
	for line, want := range map[string]string{"client list": admin.NodeHeader, "cluster status": "1 problem\n"} {
		got := runWith(nil, nil, nil, append(strings.Fields(line), "--admin-url", proxy.URL)...)
		if strings.Count(got.stderr.String(), want) != 1 {
			t.Errorf("%s: got %s, want %q once", line, &got.stderr, want)
		}
	}
}

func TestStatusPrintsAlarmsThatTheCommandDoesNotKnow(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"problems": ["too hot; cool it"], "alarms": [{"key": "heat", "text": "too hot", "advice": "cool it"}]}`)
	}))
	defer server.Close()
	shell{t: t}.run(exitFailed, "cluster status --admin-url "+server.URL, "! too hot\n", "1 problem\n")
}
