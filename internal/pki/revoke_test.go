package pki

import (
	"crypto/x509"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func current(d *Directory, name string) *x509.Certificate {
	return must(readCertificates(d.file(name + certSuffix)))[0]
}

// expectListed checks that each CA has a list that lasts as long as the CA, and that together they name exactly
// these certificates.
func expectListed(t *testing.T, d *Directory, want ...*x509.Certificate) {
	t.Helper()
	lists, count := must(d.readCRLs()), 0
	if len(lists) != len(d.cas) {
		t.Fatalf("got %d lists for %d CAs", len(lists), len(d.cas))
	}
	for i, list := range lists {
		check(t, list.CheckSignatureFrom(d.cas[i]))
		if !list.NextUpdate.Equal(d.cas[i].NotAfter) {
			t.Errorf("the list expires at %v, and its CA at %v", list.NextUpdate, d.cas[i].NotAfter)
		}
		for _, entry := range list.RevokedCertificateEntries {
			count++
			if !slices.ContainsFunc(want, func(one *x509.Certificate) bool {
				return one.SerialNumber.Cmp(entry.SerialNumber) == 0 && one.CheckSignatureFrom(d.cas[i]) == nil
			}) {
				t.Errorf("%s revokes %x by mistake", list.Issuer, entry.SerialNumber)
			}
		}
	}
	if count != len(want) {
		t.Errorf("got %d revoked certificates, want %d", count, len(want))
	}
}

func TestRevocationCoversEarlierCertificatesAndKeys(t *testing.T) {
	d := newCA(t)
	expectListed(t, d)
	first := current(d, "ann")
	must(d.Renew(nil, 0))
	renewed := current(d, "ann")
	check(t, errors.Join(os.Remove(d.file("ann.pem")), os.Remove(d.file("ann.key"))))
	must(d.IssueClients([]string{"ann"}, 0))
	if got := must(d.Revoke([]string{"ann"})); !got[0].Revoked {
		t.Errorf("got %+v", got)
	}
	expectListed(t, d, first, renewed, current(d, "ann"))

	d = reopen(t, d, Day)
	before := files(d, "")
	must(d.Revoke([]string{d.file("ann.pem")}))
	if !maps.Equal(before, files(d, "")) {
		t.Error("repeating has changed files")
	}
}

func TestARevokedKeyIsNeverCertifiedAgain(t *testing.T) {
	d := newCA(t)
	ann := current(d, "ann")
	must(d.Revoke([]string{"ann"}))
	issue := func() ([]Certificate, error) { return d.IssueClients([]string{"ann"}, 0) }
	refuses(t, d, "is revoked", issue)
	refuses(t, d, "is revoked", func() ([]Certificate, error) { return d.Renew([]string{"ann"}, 0) })
	must(d.Renew(nil, 0))
	must(d.AddCA(0))
	expectListed(t, d, ann)
	must(d.SwitchCA())
	expectListed(t, d, ann)
	must(d.RemoveOldCA())
	expectListed(t, d)
	if d = reopen(t, d, Day); !current(d, "ann").Equal(ann) {
		t.Error("the revoked certificate was renewed")
	}
	check(t, os.Remove(d.file("ann.pem")))
	refuses(t, d, "is revoked", issue)
	check(t, os.Remove(d.file("ann.key")))
	if got := must(issue()); got[0].Revoked {
		t.Error("the new key is revoked")
	}
}

func TestDuringAReplacementBothCAsRevoke(t *testing.T) {
	d := newCA(t)
	old := current(d, "a.example")
	must(d.AddCA(0))
	must(d.SwitchCA())
	check(t, os.Rename(d.file("ca.key"), d.file("away")))
	if _, err := d.Revoke([]string{"A.example"}); err == nil {
		t.Error("the old certificate was revoked without the key of its CA")
	}
	check(t, os.Rename(d.file("away"), d.file("ca.key")))
	must(reopen(t, d, Day).Revoke([]string{"a.example"}))
	expectListed(t, d, old, current(d, "a.example"))
}

func TestAMissingListIsWrittenAgainAndAForeignFileStays(t *testing.T) {
	d := newCA(t)
	must(d.Revoke([]string{"ann"}))
	check(t, os.Remove(d.CRLFile()))
	must(d.CreateCA(0))
	expectListed(t, d, current(d, "ann"))
	check(t, os.WriteFile(d.CRLFile(), []byte(files(d, "")["ann.key"]), 0o600))
	refuses(t, d, "more than revocation lists", func() ([]Certificate, error) { return d.Revoke([]string{"a.example"}) })
	refuses(t, d, "choose another", func() ([]Certificate, error) { return d.IssueClients([]string{"CRL"}, 0) })
}

func TestANameDoesNotSelectTheCertificateOfSomebodyElse(t *testing.T) {
	d := newCA(t)
	elsewhere := filepath.Join(newCA(t).path, "ann.pem")
	refuses(t, d, "no certificate named", func() ([]Certificate, error) { return d.Revoke([]string{elsewhere}) })
	check(t, os.Link(d.file("ann.pem"), d.file("bob.pem")))
	refuses(t, d, "not of CN=bob", func() ([]Certificate, error) { return d.IssueClients([]string{"bob"}, 0) })
}
