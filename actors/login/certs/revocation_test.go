package certs_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// revoking is a listener that trusts two CAs of the same name, with a client of each.
type revoking struct {
	t        *testing.T
	dir      string
	ca, twin *authority.Authority
	own      authority.Pair
	ann, bob authority.Pair
	files    certs.Files
}

func newRevoking(t *testing.T) *revoking {
	r := &revoking{t: t, dir: t.TempDir(), ca: authority.New(t, "Root"), twin: authority.New(t, "Root")}
	r.own, r.ann = r.ca.Issue(server), r.ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "ann"}})
	r.bob = r.twin.Issue(authority.Wish{Subject: pkix.Name{CommonName: "bob"}})
	r.files.Cert, r.files.Key = r.own.Write(t, r.dir, "server")
	r.files.CA = authority.File(t, r.dir, "ca.pem", slices.Concat(r.ca.PEM(), r.twin.PEM()))
	r.files.Clients = "required"
	r.write(r.ca.Revoke())
	return r
}

func (r *revoking) write(lists ...[]byte) {
	r.files.CRL = authority.File(r.t, r.dir, "crl.pem", slices.Concat(lists...))
}

func (r *revoking) client(who authority.Pair) *tls.Config {
	return &tls.Config{RootCAs: r.ca.Pool(), Certificates: []tls.Certificate{who.TLS(r.t)}}
}

func (r *revoking) admits(reloader *certs.Reloader, who authority.Pair) bool {
	_, err := roundTrip(r.t, reloader, r.client(who))
	return err == nil
}

func derOf(list []byte) []byte {
	block, _ := pem.Decode(list)
	return block.Bytes
}

func TestRevocationListsAreReadAsPeopleSaveThem(t *testing.T) {
	r := newRevoking(t)
	first, second := r.ca.Revoke(r.ann.Cert), r.twin.Revoke(r.bob.Cert)
	for name, text := range map[string][]byte{
		"PEM": slices.Concat(first, second), "DER": slices.Concat(derOf(first), derOf(second)),
		"Windows": bytes.ReplaceAll(slices.Concat([]byte("\ufeff"), first, second), []byte("\n"), []byte("\r\n")),
	} {
		r.write(text)
		reloader := open(t, r.files, io.Discard)
		if r.admits(reloader, r.ann) || r.admits(reloader, r.bob) || !r.admits(reloader, r.ca.Issue(authority.Wish{})) {
			t.Errorf("%s: the wrong clients are refused", name)
		}
	}
}

func TestAListCountsOnlyForItsOwnCAAndForAllBelowIt(t *testing.T) {
	r := newRevoking(t)
	below := r.ca.Below("Intermediate")
	eve := below.Issue(authority.Wish{})
	eve.Cert = slices.Concat(eve.Cert, below.PEM())
	if !r.admits(open(t, r.files, io.Discard), eve) {
		t.Fatal("the client of an intermediate CA is refused")
	}
	r.write(r.ca.Revoke(r.bob.Cert, below.PEM()))
	if reloader := open(t, r.files, io.Discard); !r.admits(reloader, r.bob) || r.admits(reloader, eve) {
		t.Error("the wrong clients are refused")
	}
}

func TestAnUnusableListFailsTheStartAndLaterKeepsTheEarlierOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRevoking(t)
		good, empty := r.ca.Revoke(r.ann.Cert), r.ca.Revoke()
		altered := derOf(empty)
		altered[len(altered)-1] ^= 1
		for want, text := range map[string][]byte{
			"is empty": {}, "does not exist": nil, "damaged or incomplete": slices.Concat(empty, good[:len(good)/2]),
			"cannot be read": derOf(empty)[:50], "is not signed": altered, "has a CERTIFICATE": r.ca.PEM(),
			"is from no CA": authority.New(t, "Other").Revoke(),
		} {
			r.write(good)
			reloader := open(t, r.files, io.Discard)
			if r.write(text); text == nil {
				_ = os.Remove(r.files.CRL)
			}
			time.Sleep(11 * time.Second)
			_, err := certs.Open(r.files, certs.Options{})
			if refused := reloader.Status().Refused; !strings.Contains(refused, want) || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("got the status %q and at a start %v, want %q", refused, err, want)
			}
			if r.admits(reloader, r.ann) || !r.admits(reloader, r.bob) {
				t.Errorf("%s: the earlier list is not in use", want)
			}
			r.write(empty)
			time.Sleep(11 * time.Second)
			if reloader.Status().Refused != "" || !r.admits(reloader, r.ann) {
				t.Errorf("%s: the corrected file is not in use", want)
			}
		}
	})
}

func TestAListAppliesBesideARefusedRenewalAndWhenItIsOutOfDate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRevoking(t)
		reloader := open(t, r.files, io.Discard)
		authority.File(t, r.dir, "server.key", r.bob.Key)
		r.write(r.ca.Revoke(r.ann.Cert, r.own.Cert))
		time.Sleep(25 * time.Hour)
		status := reloader.Status()
		if r.admits(reloader, r.ann) || !r.admits(reloader, r.bob) || status.Refused == "" ||
			!strings.Contains(fmt.Sprint(status.Warnings), "out of date") || !strings.Contains(fmt.Sprint(status.Problems), "is revoked") {
			t.Errorf("got %+v", status)
		}
	})
}

func TestOpenConnectionsAreClosedOnceThatIsAllowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, allowedFrom := newRevoking(t), time.Now().Add(time.Minute)
		reloader := openWith(t, r.files, certs.Options{Disconnect: func() bool { return time.Now().After(allowedFrom) }})
		resuming := r.client(r.ann)
		resuming.ClientSessionCache = tls.NewLRUClientSessionCache(1)
		ann, _ := roundTrip(t, reloader, resuming)
		bob, _ := roundTrip(t, reloader, r.client(r.bob))
		runtime.GC() // The entries of open connections have to survive it.
		r.write(r.ca.Revoke(r.ann.Cert))
		time.Sleep(11 * time.Second)
		if _, err := roundTrip(t, reloader, resuming); err == nil || echo(ann) != nil {
			t.Errorf("a new connection gets %v, or the open one was closed", err)
		}
		time.Sleep(time.Minute)
		if echo(ann) == nil || echo(bob) != nil {
			t.Error("the wrong connections are closed")
		}
	})
}
