package join

import (
	"cmp"
	"net/http"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/adminclient/nodeapi"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/settingfiles"
)

// roll restarts node by node as a StatefulSet does. The port, if any, has to stay closed until the end.
func (w *world) roll(lines file, closedPort string) {
	w.Helper()
	for at, n := range w.nodes {
		n.answers("/admin/can-stop?wait=1m&delay=5s", http.StatusOK)
		n.restartWith(lines, file{"reconciler.maintenance_on_stop": "true"})
		n.answers("/readyz?include=copies&include=cluster", http.StatusOK)
		if closedPort != "" && at < len(w.nodes)-1 {
			w.isClosed(n.Hostname + closedPort)
			n.reportsProblem("stays closed until all nodes")
		}
	}
	w.nodes[0].sees(len(w.nodes))
}

// Package policy tests the rules for every feature. This test has whole nodes, and one change of each kind.
func TestPolicyLetsARollingRestartBeTakenBack(t *testing.T) {
	for name, test := range map[string]struct {
		before     file
		after      func(*world) file
		closedPort string // on the way back
	}{
		"main listener": {nil, func(*world) file { return withLogins }, ":9092"},
		"further listener": {
			file{"listeners": "[{ name = 'clients', bind = 'HOST:9093' }]"},
			func(*world) file { return withLogins.With(withPlaintext) }, ":9093",
		},
		"TLS": {nil, func(w *world) file {
			wish := authority.Wish{Hosts: []string{"node-1", "node-2", "node-3"}}
			cert, key := authority.New(w, "ca").Issue(wish).Write(w, w.TempDir(), "kafka")
			return file{
				"bind.kafka": "",
				"listeners":  "[{ name = 'tls', bind = 'HOST:9092', tls = { cert = '" + cert + "', key = '" + key + "' } }]",
			}
		}, ":9092"},
		"bucket": {nil, func(w *world) file {
			bucket := vfs.NewMem()
			for _, n := range w.nodes {
				n.mounts(bucket)
			}
			return file{"remote.url": "/bucket"}
		}, ""},
		"issuer": {nil, func(w *world) file {
			_, jwks := w.newIssuer()
			return settingfiles.Issuer(jwks)
		}, ""},
		"API key": {nil, func(*world) file { return file{"admin.api_key": ""} }, ""},
	} {
		if testing.Short() && name != "main listener" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.serveFiles(test.before, test.before, test.before)
				w.createAt("node-1:9092", "orders", nil)
				w.roll(test.after(w), "")
				w.roll(test.before, test.closedPort)
				client := w.producerAt("node-1" + cmp.Or(test.closedPort, ":9092"))
				defer client.Close()
				for _, n := range w.nodes {
					n.leads(client, true)
				}
				w.must(writeOrders(client, 1, 0))
			})
		})
	}
}

func TestPolicyOpensTheDefaultListenerOnAConfirmedCommand(t *testing.T) {
	inWorld(t, func(w *world) {
		n := w.serveFiles(withLogins, withLogins)[1]
		n.restartWith(file{"bind.kafka": "", "advertise.kafka": "HOST"})
		for _, confirmed := range []bool{false, true} {
			n.answers("/readyz", http.StatusServiceUnavailable)
			w.isClosed(n.Bind.Kafka)
			unset := admin.ChangeSetting{Key: "listeners", Unset: true, Confirm: confirmed}
			if _, err := nodeapi.Over(n, n.NodeID).ChangeSetting(w.Context(), unset); (err == nil) != confirmed {
				w.Fatalf("confirmed %v: got %v", confirmed, err)
			}
			propagate()
		}
		n.answers("/readyz?include=copies&include=cluster", http.StatusOK)
		w.createAt(n.Bind.Kafka, "orders", nil)
	})
}

func TestPolicyWarnsThatACLsLockOutTheClientsOfTheDefaultListener(t *testing.T) {
	for acls, want := range map[string]bool{"false": false, "true": true} {
		inWorld(t, func(w *world) {
			lines := withLogins.With(file{"access.acls": acls})
			n := w.serveFiles(lines, lines)[1]
			n.restartWith(file{"bind.kafka": "", "advertise.kafka": "HOST"})
			unset := admin.ChangeSetting{Key: "listeners", Unset: true, DryRun: true}
			result, err := nodeapi.Over(n, n.NodeID).ChangeSetting(w.Context(), unset)
			w.must(err)
			if strings.Contains(strings.Join(result.Warnings, " "), "ACLs stay on") != want {
				w.Errorf("with access.acls = %s: got %q", acls, result.Warnings)
			}
		})
	}
}
