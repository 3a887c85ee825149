//test:race

package certs_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

var asPeer = certs.Options{Listener: "peers", Peer: true, Hosts: server.Hosts, HasPeers: true}

// issue returns a file with a key, its certificate and further certificates.
func issue(ca *authority.Authority, request authority.Wish, chain ...*authority.Authority) []byte {
	if request.Hosts == nil {
		request.Hosts = server.Hosts
	}
	pair := ca.Issue(request)
	text := slices.Concat(pair.Key, pair.Cert)
	for _, one := range chain {
		text = append(text, one.PEM()...)
	}
	return text
}

// install writes the files of a listener, and gives a keeper the time to notice them.
func install(t *testing.T, dir string, cert []byte, cas ...[]byte) certs.Files {
	defer time.Sleep(11 * time.Second)
	synctest.Wait()
	return certs.Files{
		Cert: authority.File(t, dir, "node.pem", cert), CA: authority.File(t, dir, "ca.pem", slices.Concat(cas...)),
		Clients: "required",
	}
}

func presented(k *certs.Reloader) *x509.Certificate {
	config, _ := k.Server().GetConfigForClient(nil)
	return config.Certificates[0].Leaf
}

func mentions(texts []string, want string) bool {
	return strings.Contains(strings.Join(texts, "\n"), want)
}

func TestDefectsAtTheStartAndInARenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := authority.New(t, "Root")
		ca := root.Below("Between")
		past, elsewhere := authority.Wish{End: time.Now().Add(-time.Minute)}, authority.Wish{Hosts: []string{"other"}}
		servers := authority.Wish{Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}
		clients := authority.Wish{Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
		weak, err := ecdsa.GenerateKey(elliptic.P224(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		listener, admin := certs.Options{Hosts: server.Hosts}, certs.Options{OwnClient: true}
		alone, strict := certs.Options{Peer: true}, certs.Options{Peer: true, HasPeers: true, Strict: true}
		good := issue(ca, server, ca)
		for i, one := range []struct {
			options     certs.Options
			file        []byte
			start, want string
		}{
			{asPeer, issue(ca, servers, ca), "error", "is for servers only"},
			{asPeer, issue(ca, clients, ca), "error", "is not for servers"},
			{asPeer, issue(ca, elsewhere, ca), "warning", "does not name the advertised host server.example"},
			{asPeer, issue(authority.New(t, "Other"), server), "warning", "ca.pem needs its CA"},
			{asPeer, issue(ca, server), "warning", "node.pem the intermediate"},
			{asPeer, issue(ca, past, ca), "error", "(server.example) has expired"},
			{asPeer, issue(ca, server, root.Reissue(ca, past)), "error", "(CN=Between) has expired"},
			{asPeer, issue(ca, server, root.Reissue(ca, servers)), "error", "incompatible key usage"},
			{strict, issue(authority.New(t, "Other"), server), "problem", "ca.pem needs its CA"},
			{alone, issue(ca, servers, ca), "warning", "is for servers only"},
			{alone, issue(ca, server, root.Reissue(ca, past)), "problem", "(CN=Between) has expired"},
			{listener, issue(ca, clients, ca), "warning", "is not for servers"},
			{listener, issue(ca, authority.Wish{Key: weak}, ca), "error", "unsupported certificate curve"},
			{listener, issue(ca, past, ca), "problem", "(server.example) has expired"},
			{listener, issue(ca, server, root.Reissue(ca, past)), "problem", "(CN=Between) has expired"},
			{listener, issue(ca, elsewhere, ca), "warning", "it is for other"},
			{listener, issue(ca, server, root.Reissue(ca, clients)), "warning", "incompatible key usage"},
			{listener, issue(ca, server), "", "lacks the intermediate certificate (CN=Between)"},
			{admin, issue(ca, servers, ca), "warning", "commands and probes cannot present"},
		} {
			dir := t.TempDir()
			reloader := openWith(t, install(t, dir, good, root.PEM()), one.options)
			before := presented(reloader)
			files := install(t, dir, one.file, root.PEM())
			if got := reloader.Status().Refused; !strings.Contains(got, one.want) || !presented(reloader).Equal(before) {
				t.Errorf("case %d: got the refusal %q, want %q and the earlier certificate", i, got, one.want)
			}
			got := map[string][]string{}
			if started, err := certs.Open(files, one.options); err != nil {
				got["error"] = []string{err.Error()}
			} else {
				got["problem"], got["warning"] = started.Status().Problems, started.Status().Warnings
				started.Close()
			}
			if one.start != "" && !mentions(got[one.start], one.want) {
				t.Errorf("case %d: a start gives %q, want the %s %q", i, got, one.start, one.want)
			}
			install(t, dir, issue(ca, server, ca), root.PEM())
			if got := reloader.Status().Refused; got != "" || presented(reloader).Equal(before) {
				t.Errorf("case %d: a good renewal is not taken: %s", i, got)
			}
			reloader.Close()
		}
	})
}

func TestRenewalsThatAListenerTakes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, ca, public := t.TempDir(), authority.New(t, "Root"), authority.New(t, "Public")
		past := authority.Wish{End: time.Now().Add(-time.Minute)}
		reloader := openWith(t, install(t, dir, issue(ca, past), ca.PEM()), certs.Options{Hosts: []string{"never.named"}})
		for i, file := range [][]byte{
			issue(ca, authority.Wish{Begin: time.Now().Add(time.Minute)}),
			issue(ca, authority.Wish{Begin: time.Now().Add(3 * time.Minute)}),
			issue(public, authority.Wish{Usages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}}),
			issue(ca, server, public.Reissue(ca, past)),
		} {
			before := presented(reloader)
			install(t, dir, file, ca.PEM())
			time.Sleep(2 * time.Minute)
			if got := reloader.Status(); got.Refused != "" || got.Problems != nil || presented(reloader).Equal(before) {
				t.Errorf("renewal %d: got %+v", i, got)
			}
		}
	})
}

func TestNodesConnectAtEveryStepOfACARotation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, next := authority.New(t, "Root"), authority.New(t, "Root")
		dirs, both := []string{t.TempDir(), t.TempDir()}, slices.Concat(old.PEM(), next.PEM())
		var nodes []*certs.Reloader
		for _, dir := range dirs {
			nodes = append(nodes, openWith(t, install(t, dir, issue(old, server), old.PEM()), asPeer))
		}
		for step, files := range [][2][]byte{{issue(old, server), both}, {issue(next, server), both}, {issue(next, server), next.PEM()}} {
			for i, dir := range dirs {
				install(t, dir, files[0], files[1])
				client, _ := nodes[i].Server().GetConfigForClient(nil)
				if _, err := roundTrip(t, nodes[1-i], client.Clone()); err != nil || nodes[i].Status().Refused != "" {
					t.Errorf("step %d, node %d: got %v and %+v", step, i, err, nodes[i].Status())
				}
			}
		}
	})
}

func TestTheSuccessorOfAnIntermediateTakesOverInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root, change := authority.New(t, "Root"), time.Now().Add(time.Minute)
		ca := root.Below("Between")
		file := issue(ca, server, root.Reissue(ca, authority.Wish{End: change}), root.Reissue(ca, authority.Wish{Begin: change}))
		reloader := open(t, certs.Files{Cert: authority.File(t, t.TempDir(), "node.pem", file)}, io.Discard)
		for _, want := range []time.Time{change, time.Now().AddDate(1, 0, 0)} {
			_, err := roundTrip(t, reloader, &tls.Config{RootCAs: root.Pool()})
			if got := reloader.Status(); err != nil || got.Problems != nil || !got.Expiries[0].Ends.Equal(want) {
				t.Errorf("got %v and %+v, want a chain that lasts until %v", err, got, want)
			}
			time.Sleep(2 * time.Minute)
		}
	})
}

func TestTheExpiryOfCAsIsWatched(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		until := func(ca *authority.Authority, left time.Duration) []byte {
			return ca.Reissue(ca, authority.Wish{End: time.Now().Add(left)}).PEM()
		}
		dir, root, end := t.TempDir(), authority.New(t, "Root"), time.Now().Add(5*time.Minute)
		files := install(t, dir, issue(root, server), until(root, time.Minute), root.PEM(),
			until(authority.New(t, "Ancient"), -time.Minute), until(authority.New(t, "Short"), 5*time.Minute))
		registry := prometheus.NewRegistry()
		metrics := certs.NewMetrics(registry)
		bucket, err := certs.MonitorCAs(files.CA, certs.Options{Listener: "remote.ca", Metrics: metrics})
		if err != nil {
			t.Fatal(err)
		}
		defer bucket.Close()
		reloader := openWith(t, files, certs.Options{Listener: "outside", Metrics: metrics})
		want := []float64{float64(presented(reloader).NotAfter.Unix()), float64(end.Unix()), float64(end.Unix())}
		if got := ends(t, registry); !slices.Equal(got, want) {
			t.Errorf("the metric has %v, want %v", got, want)
		}
		for _, got := range []certs.Status{bucket.Status(), reloader.Status()} {
			if got.Problems != nil || len(got.Warnings) != 2 || !mentions(got.Warnings, "(CN=Short) expires soon") {
				t.Errorf("before the expiry: got %+v", got)
			}
		}
		time.Sleep(6 * time.Minute)
		for _, got := range []certs.Status{bucket.Status(), reloader.Status()} {
			if got.Problems != nil || !mentions(got.Warnings, "(CN=Short) has expired") {
				t.Errorf("after the expiry: got %+v", got)
			}
		}
		install(t, dir, issue(root, server), root.PEM())
		if reloader.Status().Warnings != nil || !mentions(bucket.Status().Warnings, "restart the node") {
			t.Errorf("with a new file: got %+v and %+v", reloader.Status(), bucket.Status())
		}
	})
}

func TestNodesThatTrustOnlyEachOthersCAConnectAndRenew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, east, west := t.TempDir(), authority.New(t, "East"), authority.New(t, "West")
		short := authority.Wish{End: time.Now().Add(time.Minute)}
		one := openWith(t, install(t, dir, issue(east, short), west.PEM()), asPeer)
		other := openWith(t, install(t, t.TempDir(), issue(west, server), east.PEM()), asPeer)
		for _, when := range []string{"at the start", "after a late renewal"} {
			client, _ := one.Server().GetConfigForClient(nil)
			if _, err := roundTrip(t, other, client.Clone()); err != nil || one.Status().Problems != nil {
				t.Errorf("%s: got %v and %+v", when, err, one.Status())
			}
			time.Sleep(2 * time.Minute)
			install(t, dir, issue(east, server), west.PEM())
		}
	})
}

func TestSelfSignedNodesNeedNotListThemselves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := authority.SelfSigned(t, server)
		for host, clean := range map[string]bool{"other.example": true, "server.example": false} {
			listed := authority.SelfSigned(t, authority.Wish{Hosts: []string{host}})
			reloader := openWith(t, install(t, t.TempDir(), slices.Concat(own.Cert, own.Key), listed.Cert), asPeer)
			if got := reloader.Status().Warnings; (got == nil) != clean {
				t.Errorf("with another certificate for %s in the CA file: got %q", host, got)
			}
		}
	})
}

func TestTheExpiryOfANeededCAIsAProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		root := authority.New(t, "Root")
		short := root.Reissue(root, authority.Wish{End: time.Now().Add(time.Minute)}).PEM()
		own := openWith(t, install(t, t.TempDir(), issue(root, server), short, authority.New(t, "Other").PEM()), certs.Options{})
		only, err := certs.MonitorCAs(authority.File(t, t.TempDir(), "ca.pem", short), certs.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer only.Close()
		time.Sleep(2 * time.Minute)
		for _, got := range []certs.Status{own.Status(), only.Status()} {
			if !mentions(got.Problems, "(CN=Root) has expired") {
				t.Errorf("got %+v", got)
			}
		}
	})
}
