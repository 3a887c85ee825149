package pemfile_test

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func file(parts ...[]byte) pemfile.File {
	return pemfile.File{Path: "test.pem", Text: slices.Concat(parts...)}
}

func TestEveryFormOfAFileMeansTheSame(t *testing.T) {
	root := authority.New(t, "Root")
	between := root.Below("Between")
	leaf := between.Issue(authority.Wish{Hosts: []string{"leaf"}})
	replace := func(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }
	for name, save := range map[string]func(string) string{
		"BOM":              func(s string) string { return "\ufeff" + s },
		"UTF-16LE":         func(s string) string { return "\xff\xfe" + strings.ReplaceAll(s, "", "\x00")[1:] },
		"UTF-16BE":         func(s string) string { return "\xfe\xff" + strings.ReplaceAll(s, "", "\x00")[:2*len(s)] },
		"text":             func(s string) string { return "Bag Attributes\n friendlyName: Zoë\n" + s + "---\n" },
		"comment":          func(s string) string { return "#" + strings.ReplaceAll(s, "\n", "\n# ") + "\n" + s },
		"no final newline": strings.TrimSpace,
		"CRLF":             replace("\n", "\r\n"),
		"CR":               replace("\n", "\r"),
		"indented":         replace("\n", " \n\n\t\u00a0 "),
		"one line":         replace("\n", " "),
		"from JSON":        replace("\n", `\n`),
		"trusted":          replace("CERTIFICATE", "TRUSTED CERTIFICATE"),
		"letter case":      replace("BEGIN CERTIFICATE", "Begin Certificate"),
	} {
		saved := file()
		for _, part := range [][]byte{root.PEM(), leaf.Key, leaf.Cert, between.PEM()} {
			saved.Text = append(saved.Text, save(string(part))...)
		}
		pair, err := pemfile.ParseKeyPair(saved, saved, time.Now())
		want, _ := file(leaf.Cert, between.PEM(), root.PEM()).Certificates()
		if err != nil || !slices.EqualFunc(pair.Chain, want, (*x509.Certificate).Equal) {
			t.Errorf("%s: got a chain of %d and %v", name, len(pair.Chain), err)
		}
		if bundle, err := saved.Bundle(pemfile.Servers); len(bundle.CAs) != 3 || bundle.Skipped != nil {
			t.Errorf("%s: got %+v and %v, want 3 CAs", name, bundle, err)
		}
	}
}

func TestUTF16WithoutAMarkIsRefusedWithItsCause(t *testing.T) {
	good := authority.New(t, "Root").PEM()
	wide := []byte(strings.ReplaceAll(string(good), "", "\x00")[1:])
	for _, saved := range []pemfile.File{file(wide), file(good, []byte("\xff\xfe"), wide)} {
		if _, err := saved.Bundle(pemfile.Servers); err == nil || !strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%.20q: got %v", saved.Text, err)
		}
	}
}

func TestNoBlockIsSkippedSilently(t *testing.T) {
	one, two := string(authority.New(t, "One").PEM()), string(authority.New(t, "Two").PEM())
	wide := "\xff\xfe" + strings.ReplaceAll(one, "", "\x00")[1:]
	for saved, whole := range map[string]bool{
		one + strings.Replace(two, "BEGIN ", "BEGIN\n", 1): true, one + strings.Replace(two, "BEGIN ", "BEGIN  ", 1): true,
		one + two + "\x00": true, one + strings.ReplaceAll(two, "\n", "\u200b\n"): true,
		one + two + "-----BEGIN ": false, wide + two: false, wide + two + "\n": false,
	} {
		got, err := file([]byte(saved)).Bundle(pemfile.Servers)
		if complete := err == nil && len(got.Skipped) == 0; complete != whole || whole && len(got.CAs) != 2 {
			t.Errorf("%.30q...%q: got %v, %v", saved, saved[len(saved)-30:], got, err)
		}
	}
}

func TestTheChainHasValidSuccessorsInAnyOrder(t *testing.T) {
	root, now := authority.New(t, "Root"), time.Now()
	between := root.Below("Between")
	leaf := between.Issue(authority.Wish{})
	past := authority.Wish{End: now.Add(-time.Minute), Key: leaf.Signer}
	future := authority.Wish{Begin: now.Add(time.Hour), End: now.AddDate(9, 0, 0)}
	cross := authority.New(t, "Other").Reissue(between, authority.Wish{End: now.AddDate(0, 1, 0)})
	parts := [][]byte{
		between.Issue(past).Cert, root.Reissue(between, past).PEM(), root.Reissue(between, future).PEM(),
		root.Below("Between").PEM(), cross.PEM(), leaf.Cert, between.PEM(), between.PEM(),
	}
	want, _ := file(leaf.Cert, between.PEM(), cross.PEM()).Certificates()
	for i := range parts {
		pair, err := pemfile.ParseKeyPair(file(slices.Concat(parts[i:], parts[:i])...), file(leaf.Key), now)
		if err != nil || !slices.EqualFunc(pair.Chain, want, (*x509.Certificate).Equal) {
			t.Errorf("rotated by %d: got a chain of %d and %v", i, len(pair.Chain), err)
		}
	}
}

// The files are from openssl req -x509 -set_serial -77, and openssl x509 -addtrust or -addreject serverAuth.
func TestNegativeSerialsAndTrustSettingsOfOpenSSL(t *testing.T) {
	t.Setenv("GODEBUG", "x509negativeserial=0") // This is the default of a program that embeds the broker.
	for name, purposes := range map[string][]pemfile.Purpose{
		"negative": {pemfile.Servers, pemfile.Clients}, "trusted": {pemfile.Servers}, "rejected": {pemfile.Clients},
	} {
		read, err := pemfile.Read("testdata/" + name + ".pem")
		if err != nil {
			t.Fatal(err)
		}
		for _, purpose := range []pemfile.Purpose{pemfile.Servers, pemfile.Clients} {
			bundle, err := read.Bundle(purpose)
			if (err == nil) != slices.Contains(purposes, purpose) {
				t.Errorf("%s, purpose %d: got %v", name, purpose, err)
			}
			for _, ca := range bundle.CAs {
				if ca.SerialNumber.Int64() != -77 || !pemfile.Signed(ca, ca) || !bytes.Contains(ca.Raw, ca.RawTBSCertificate) {
					t.Errorf("%s: the certificate was changed; its serial number is %v", name, ca.SerialNumber)
				}
			}
		}
	}
}

func TestADamagedCertificateDoesNotSpoilABundle(t *testing.T) {
	good := authority.New(t, "Root").PEM()
	for _, bad := range [][]byte{good[:200], good[:15], []byte("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----")} {
		mixed := file(bad, []byte("\n"), good)
		if bundle, err := mixed.Bundle(pemfile.Servers); len(bundle.CAs) != 1 || len(bundle.Skipped) != 1 {
			t.Errorf("%q: got %+v and %v", bad, bundle, err)
		}
		if _, err := mixed.Certificates(); err == nil {
			t.Errorf("%q is accepted in a chain", bad)
		}
		if _, err := file(bad).Bundle(pemfile.Servers); err == nil {
			t.Errorf("%q alone is accepted", bad)
		}
	}
}

func TestAKeyPairIsReadFromAPipe(t *testing.T) {
	pair := authority.New(t, "Root").Issue(authority.Wish{})
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	if _, err := w.Write(slices.Concat(pair.Cert, pair.Key)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	if _, err := pemfile.LoadKeyPair(fmt.Sprint("/dev/fd/", r.Fd()), ""); err != nil {
		t.Error(err)
	}
}
