package certs_test

import (
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

// TestWhomACommandTrusts has a server with one certificate, and commands whose files differ from the server's.
func TestWhomACommandTrusts(t *testing.T) {
	dir, ca, otherCA := t.TempDir(), authority.New(t, "Example"), authority.New(t, "Elsewhere")
	serving := ca.Issue(server)
	cert, key := serving.Write(t, dir, "serving")
	renewed, _ := ca.Issue(server).Write(t, dir, "renewed")
	other, _ := ca.Issue(authority.Wish{Hosts: []string{"other.example"}}).Write(t, dir, "other")
	otherCert, _ := otherCA.Issue(server).Write(t, dir, "untrusted")
	authorities := authority.File(t, dir, "ca.pem", ca.PEM())
	reloader := open(t, certs.Files{Cert: cert, Key: key}, io.Discard)
	for _, one := range []struct {
		about string
		files certs.Files
		host  string
		want  string // of the error; empty: trusted
	}{
		{"the same certificate", certs.Files{Cert: cert}, "127.0.0.1", ""},
		{"renewed a moment ago", certs.Files{Cert: renewed, CA: authorities}, "127.0.0.1", ""},
		{"only the authority, by name", certs.Files{CA: authorities}, "server.example", ""},
		{"only the authority, by address", certs.Files{CA: authorities}, "127.0.0.1", "for server.example, not for 127.0.0.1"},
		{"another server's", certs.Files{Cert: other, CA: authorities}, "127.0.0.1", "for server.example, not for"},
		{"another authority's", certs.Files{Cert: otherCert}, "server.example", "that is not the one in " + otherCert},
		{"nothing", certs.Files{Cert: filepath.Join(dir, "gone.pem")}, "server.example", "gone.pem does not exist"},
	} {
		_, err := roundTrip(t, reloader, certs.Client(one.files, one.host))
		switch {
		case one.want == "" && err != nil:
			t.Errorf("%s: %v", one.about, err)
		case one.want != "" && (!errors.Is(err, certs.ErrUntrustedServer) || !strings.Contains(err.Error(), one.want)):
			t.Errorf("%s: got %v, want %s", one.about, err, one.want)
		}
	}
}

func TestACommandShowsTheCertificateOfTheNode(t *testing.T) {
	dir, ca, otherCA := t.TempDir(), authority.New(t, "Example"), authority.New(t, "Elsewhere")
	cert, key := ca.Issue(server).Write(t, dir, "server")
	files := certs.Files{Cert: cert, Key: key, CA: authority.File(t, dir, "ca.pem", ca.PEM()), Clients: "required"}
	if _, err := roundTrip(t, open(t, files, io.Discard), certs.Client(files, "127.0.0.1")); err != nil {
		t.Error(err)
	}
	files.CA, files.Clients = authority.File(t, dir, "elsewhere.pem", otherCA.PEM()), "requested"
	if _, err := roundTrip(t, open(t, files, io.Discard), certs.Client(files, "127.0.0.1")); err != nil {
		t.Errorf("it showed a certificate that the server does not take: %v", err)
	}
}
