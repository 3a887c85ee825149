package pki

import (
	"crypto/x509"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/lockeddir"
	"github.com/chronik-go/chronik/internal/pemfile"
)

var begin = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newCA returns a directory with a CA, the node a.example and the client ann.
func newCA(t *testing.T) *Directory {
	d := must(Create(filepath.Join(t.TempDir(), "certs"), begin))
	t.Cleanup(d.Close)
	must(d.CreateCA(0))
	must(d.IssueNodes([]string{"a.example"}, nil, 0))
	must(d.IssueClients([]string{"ann"}, 30*Day))
	return d
}

// reopen does what the next command does, some time after the beginning.
func reopen(t *testing.T, d *Directory, after time.Duration) *Directory {
	d.Close()
	d = must(Open(d.path, begin.Add(after)))
	t.Cleanup(d.Close)
	return d
}

// files returns the content of the files whose names end with suffix.
func files(d *Directory, suffix string) map[string]string {
	all := map[string]string{}
	for _, entry := range must(os.ReadDir(d.path)) {
		if strings.HasSuffix(entry.Name(), suffix) {
			all[entry.Name()] = string(must(os.ReadFile(d.file(entry.Name()))))
		}
	}
	return all
}

// verify checks the certificate in one set of files against the CAs in another.
func verify(holder, verifier map[string]string, name, host string, usage x509.ExtKeyUsage) error {
	text := func(name string) pemfile.File { return pemfile.File{Path: name, Text: []byte(holder[name])} }
	pair, err := pemfile.ParseKeyPair(text(name+".pem"), text(name+".key"), begin)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(verifier["ca.pem"]))
	_, err = pair.Chain[0].Verify(x509.VerifyOptions{
		Roots: roots, DNSName: host, KeyUsages: []x509.ExtKeyUsage{usage}, CurrentTime: pair.Chain[0].NotBefore.Add(time.Hour),
	})
	return err
}

// refuses runs an operation that has to fail with these words, and to change no file.
func refuses(t *testing.T, d *Directory, words string, operation func() ([]Certificate, error)) {
	t.Helper()
	before := files(d, "")
	if _, err := operation(); err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got the error %v, want %q", err, words)
	}
	if !maps.Equal(before, files(d, "")) {
		t.Errorf("the refusal %q has changed files", words)
	}
}

func TestNodesServeAndConnectAndClientsOnlyConnect(t *testing.T) {
	d := newCA(t)
	must(d.IssueNodes([]string{"B.Example.", "10.0.0.1", "[::1]", "*.kafka.example"}, []string{"lb.example"}, 0))
	all := files(d, "")
	for name, host := range map[string]string{"b.example": "b.example", "10.0.0.1": "10.0.0.1", "__1": "::1", "_.kafka.example": "x.kafka.example"} {
		check(t, verify(all, all, name, host, x509.ExtKeyUsageServerAuth))
		check(t, verify(all, all, name, "lb.example", x509.ExtKeyUsageClientAuth))
	}
	check(t, verify(all, all, "ann", "", x509.ExtKeyUsageClientAuth))
	if verify(all, all, "ann", "", x509.ExtKeyUsageServerAuth) == nil || verify(all, all, "ann", "ann", x509.ExtKeyUsageClientAuth) == nil {
		t.Error("a client can serve, or has a host")
	}
	for name, want := range map[string]os.FileMode{".": 0o700, "ca.key": 0o600, "ann.key": 0o600, "ca.pem": 0o644, "ann.pem": 0o644} {
		if got := must(os.Stat(d.file(name))).Mode().Perm(); got != want {
			t.Errorf("%s has the mode %v, want %v", name, got, want)
		}
	}
}

func TestRepeatingChangesNothingAndHostsAreOnlyAdded(t *testing.T) {
	d := reopen(t, newCA(t), Day)
	before := files(d, "")
	must(d.CreateCA(0))
	must(d.IssueNodes([]string{"a.example"}, nil, 0))
	must(d.IssueClients([]string{"ann"}, 0))
	if !maps.Equal(before, files(d, "")) {
		t.Error("repeating has changed files")
	}
	must(d.IssueNodes([]string{"a.example"}, []string{"10.0.0.1"}, 0))
	got := must(d.IssueNodes([]string{"a.example"}, []string{"b.example"}, 0))[0]
	if !slices.Equal(got.Hosts, []string{"a.example", "b.example", "10.0.0.1"}) || files(d, "")["a.example.key"] != before["a.example.key"] {
		t.Errorf("got %v, want three hosts and the same key", got.Hosts)
	}
}

func TestAnInterruptedOperationIsCompletedWithItsKey(t *testing.T) {
	d := newCA(t)
	keys := files(d, ".key")
	check(t, errors.Join(os.Remove(d.file("ca.pem")), os.Remove(d.file("ann.pem")), os.Link(d.file("ann.key"), d.file(lockeddir.TemporaryPrefix+"1"))))
	d.Close()
	d = must(Create(d.path, begin))
	defer d.Close()
	must(d.CreateCA(0))
	must(d.IssueClients([]string{"ann"}, 0))
	all := files(d, "")
	check(t, verify(all, all, "ann", "", x509.ExtKeyUsageClientAuth))
	if !maps.Equal(keys, files(d, ".key")) || len(all) != 8 {
		t.Errorf("got other keys, or the files %v", slices.Sorted(maps.Keys(all)))
	}
}

func TestConcurrentCommandsAgreeOnOneCA(t *testing.T) {
	path := t.TempDir()
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			d := must(Create(path, begin))
			defer d.Close()
			must(d.CreateCA(0))
			must(d.IssueClients([]string{"ann"}, 0))
		})
	}
	group.Wait()
	all := files(&Directory{path: path}, "")
	check(t, verify(all, all, "ann", "", x509.ExtKeyUsageClientAuth))
}

func TestRenewalKeepsKeysAndLifetimesAndEndsWithTheCA(t *testing.T) {
	d := reopen(t, newCA(t), 100*Day)
	before := files(d, "")
	check(t, os.Remove(d.file("a.example.key")))
	got := must(d.Renew(nil, 0))
	if !got[0].NotAfter.Equal(begin.Add(465*Day)) || !got[1].NotAfter.Equal(begin.Add(130*Day)) {
		t.Errorf("got %+v, want 365 and 30 more days", got)
	}
	after := files(d, "")
	after["a.example.key"] = before["a.example.key"]
	check(t, verify(after, before, "a.example", "a.example", x509.ExtKeyUsageServerAuth))

	d = reopen(t, d, 3640*Day)
	if got := must(d.Renew([]string{"A.example"}, 0)); len(got) != 1 || !got[0].EndsWithCA || !got[0].NotAfter.Equal(begin.Add(3650*Day)) {
		t.Errorf("got %+v, want one certificate that ends with the CA", got)
	}
	d = reopen(t, d, 3651*Day)
	refuses(t, d, "cert replace-ca replaces it", func() ([]Certificate, error) { return d.IssueClients([]string{"bob"}, 0) })
	must(d.AddCA(0))
	if got := must(d.SwitchCA())[0]; !got.NotAfter.Equal(begin.Add((3651 + 365) * Day)) {
		t.Errorf("got the end %v, want a whole year from the new CA", got.NotAfter)
	}
}

func TestNodesOneStepApartTrustEachOtherWhileTheCAIsReplaced(t *testing.T) {
	d := newCA(t)
	first := files(d, "")
	for range 2 {
		for _, step := range []func(*Directory) ([]Certificate, error){
			func(d *Directory) ([]Certificate, error) { return d.AddCA(0) },
			func(d *Directory) ([]Certificate, error) { return d.Renew(nil, 0) },
			(*Directory).SwitchCA, (*Directory).RemoveOldCA,
		} {
			before, stage := files(d, ""), d.Stage()
			must(step(d))
			after := files(d, "")
			check(t, verify(before, after, "a.example", "a.example", x509.ExtKeyUsageServerAuth))
			check(t, verify(after, before, "a.example", "a.example", x509.ExtKeyUsageServerAuth))
			check(t, verify(after, after, "ann", "", x509.ExtKeyUsageClientAuth))
			if d = reopen(t, d, 0); d.Stage() != stage {
				if must(step(d)); !maps.Equal(after, files(d, "")) {
					t.Errorf("repeating the step to %s has changed files", d.Stage())
				}
			}
		}
	}
	keys := files(d, ".key")
	if len(keys) != 5 || keys["ca-3.key"] == "" || keys["ca.key"] != first["ca.key"] || keys["ann.key"] != first["ann.key"] {
		t.Errorf("got the keys %v, want the first ones and two more", slices.Sorted(maps.Keys(keys)))
	}
	if verify(first, files(d, ""), "ann", "", x509.ExtKeyUsageClientAuth) == nil {
		t.Error("the first CA is still trusted")
	}
}

func TestTheStepsOfAReplacementKeepTheirOrder(t *testing.T) {
	d := newCA(t)
	old := files(d, "")["ann.pem"]
	refuses(t, d, "begin with", d.SwitchCA)
	refuses(t, d, "begin with", d.RemoveOldCA)
	check(t, os.Remove(d.file("ca.key"))) // A lost key is a reason for a replacement.
	must(d.AddCA(0))
	refuses(t, d, "still signs", d.RemoveOldCA)
	must(d.SwitchCA())
	check(t, os.WriteFile(d.file("ann.pem"), []byte(old), 0o644)) // The switch was interrupted before this file.
	refuses(t, d, "ann.pem depends on the old CA", d.RemoveOldCA)
	if got := must(d.SwitchCA()); got[0].Written || !got[1].Written {
		t.Errorf("got %+v, want only ann.pem written", got)
	}
	must(d.RemoveOldCA())

	check(t, os.WriteFile(d.file("ann.pem"), []byte(old), 0o644))
	refuses(t, d, "signed by no CA", func() ([]Certificate, error) { return d.IssueClients([]string{"ann"}, 0) })
	if !must(d.List())[2].Untrusted {
		t.Error("a certificate of the removed CA is listed as trusted")
	}
	check(t, os.Remove(d.CAFile()))
	check(t, d.readCAs())
	refuses(t, d, "copy it back", func() ([]Certificate, error) { return d.CreateCA(0) })
}

func TestBadNamesAreRefusedBeforeAnythingIsWritten(t *testing.T) {
	d := newCA(t)
	for _, host := range []string{"", "a:9092", "a,b", "../a", "0.0.0.0", "::", "10.0.0.256", "*", "a.*.b", "-a", "a..b", "ä.example", "fe80::1%eth0", "ca", "CA-2"} {
		refuses(t, d, "", func() ([]Certificate, error) { return d.IssueNodes([]string{"good.example", host}, nil, 0) })
	}
	for _, name := range []string{"", "../ann", "a b", "CN=ann", ".ann", "Ca", "ca-7", strings.Repeat("a", 65)} {
		refuses(t, d, "", func() ([]Certificate, error) { return d.IssueClients([]string{"good", name}, 0) })
	}
	refuses(t, d, `named "bob"`, func() ([]Certificate, error) { return d.Renew([]string{"ann", "bob"}, 0) })
	refuses(t, d, "of a client, not of a node", func() ([]Certificate, error) { return d.IssueNodes([]string{"ann"}, nil, 0) })
}

func TestNoKeyIsOverwritten(t *testing.T) {
	d := newCA(t)
	all := files(d, "")
	put := func(name, text string) { check(t, os.WriteFile(d.file(name), []byte(text), 0o600)) }
	put("bob.key", "damaged")
	refuses(t, d, "bob.key", func() ([]Certificate, error) { return d.IssueClients([]string{"bob"}, 0) })
	put("ann.key", all["a.example.key"])
	refuses(t, d, "does not belong", func() ([]Certificate, error) { return d.IssueClients([]string{"ann"}, 0) })
	put("ann.pem", all["ann.pem"]+all["ann.key"])
	refuses(t, d, "also has a private key", func() ([]Certificate, error) { return d.Renew([]string{"ann"}, 0) })

	check(t, os.Symlink("unmounted/eve.key", d.file("eve.key")))
	if _, err := d.IssueClients([]string{"eve"}, 0); !errors.Is(err, os.ErrExist) {
		t.Errorf("got %v for a link to a key that is away", err)
	}
}

func TestCAsFromElsewhereAreRefused(t *testing.T) {
	d := newCA(t)
	check(t, os.WriteFile(d.CAFile(), []byte(files(d, "")["ca.pem"]+files(newCA(t), "")["ca.pem"]), 0o644))
	if err := d.readCAs(); err == nil || !strings.Contains(err.Error(), "has 2 CAs") {
		t.Errorf("got %v", err)
	}
}
