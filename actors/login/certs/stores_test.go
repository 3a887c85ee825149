package certs_test

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestStoresAreRenewedLikePEMFiles(t *testing.T) {
	for _, format := range authority.StoreFormats {
		synctest.Test(t, func(t *testing.T) {
			dir, old, next := t.TempDir(), authority.New(t, "Old"), authority.New(t, "Next")
			files := certs.Files{Clients: "required", Password: "hush-store", KeyPassword: "hush-key", CAPassword: "hush-trust"}
			write := func(ca *authority.Authority, password string) {
				files.Cert = authority.File(t, dir, "keys", ca.Issue(server).KeyStore(t, format, password, files.KeyPassword))
				files.CA = authority.File(t, dir, "trust", ca.TrustStore(t, format, files.CAPassword))
				time.Sleep(2 * time.Second)
			}
			write(old, files.Password)
			var log lines
			reloader := open(t, files, &log)
			expect := func(step string, serverCA, clientCA *authority.Authority, want bool) {
				pair := clientCA.Issue(authority.Wish{}).TLS(t)
				present := func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
				if _, err := roundTrip(t, reloader, &tls.Config{RootCAs: serverCA.Pool(), GetClientCertificate: present}); (err == nil) != want {
					t.Errorf("%s, %s: got %v, want a connection: %v", format, step, err, want)
				}
			}
			expect("at the start", old, old, true)
			expect("a client of another CA", old, next, false)

			write(next, "hush-other")
			expect("a store with another password", old, old, true)
			if refused := reloader.Status().Refused; !strings.Contains(refused, "missing or wrong") {
				t.Errorf("%s: got %q as the reason", format, refused)
			}
			write(next, files.Password)
			expect("renewed", next, next, true)
			expect("a client of the old CA", next, old, false)
			if _, err := roundTrip(t, reloader, certs.Client(files, "127.0.0.1")); err != nil {
				t.Errorf("%s: a command with the node's stores: %v", format, err)
			}
			if text := fmt.Sprint(reloader.Status(), log.String()); strings.Contains(text, "hush") {
				t.Errorf("%s: a password is shown: %s", format, text)
			}
		})
	}
}
