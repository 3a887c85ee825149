package rights

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

func TestTheHolderOfARequiredCertificateCannotBecomeAnonymous(t *testing.T) {
	dir, certified := t.TempDir(), registryClient
	onHTTPNode(t, func(c *config.Config) {
		withRegistry(c)
		c.Listeners, c.Access.TokenSecret, c.Access.SuperUsers = nil, "", "User:ANONYMOUS"
		ca := authority.New(t, "Example")
		own := ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "shop"}}).TLS(t)
		certified.tls = &tls.Config{RootCAs: ca.Pool(), Certificates: []tls.Certificate{own}}
		cert, key := ca.Issue(authority.Wish{Hosts: []string{"localhost"}}).Write(t, dir, "node")
		c.Registry.TLS = config.RegistryTLS{Cert: cert, Key: key, CA: authority.File(t, dir, "ca.pem", ca.PEM()), Clients: "required"}
	}, func(n *node, _ *nodeLog) {
		n.expect(certified, registerOrders, stringSchema, 403)
		n.expect(certified.with("Via", "1.1 proxy"), registerOrders, stringSchema, 401)
	})
}

func TestDiscoveringTheRegistryIsNoFailedLogin(t *testing.T) {
	onHTTPNode(t, withRegistry, func(n *node, log *nodeLog) {
		n.expect(distant, "GET /", "", 401)
		log.expect(false, `"failed login"`)
		n.expect(distant.as("ann", "wrong"), "GET /", "", 401)
		log.expect(true, `"failed login"`)
	})
}

func TestASiteWhoseNameResolvesToLoopbackCannotChangeTheRegistry(t *testing.T) {
	logins := admin.NewAuthenticator(admin.Access{}, "registry")
	for _, test := range []struct {
		from, host, origin string
		refused            bool
	}{
		{"127.0.0.1", "site.example", "http://site.example", true},
		{"127.0.0.1", "site.example", "", false},
		{"127.0.0.1", "localhost", "http://localhost", false},
		{remote, "site.example", "http://site.example", false},
	} {
		r := httptest.NewRequest("DELETE", "http://"+test.host+"/subjects/a", nil)
		r.RemoteAddr = test.from + ":1"
		r.Header.Set("Origin", test.origin)
		if _, refusal := logins.Authenticate(http.Header{}, r); (refusal != nil) != test.refused {
			t.Errorf("%+v: got %+v", test, refusal)
		}
	}
}
