package rights

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/chroniktest/testcluster"
	"github.com/chronik-go/chronik/tests/harness/authority"
)

const readLog, readStatus = "GET /admin/log", "GET /admin/status"

var alterCluster = right{operation: kmsg.ACLOperationAlter, on: kmsg.ACLResourceTypeCluster}

func TestSettingsDecideWhoIsTrustedAndWarn(t *testing.T) {
	for name, test := range map[string]struct {
		change                          func(*config.Config)
		local, proxy, key, user, status int
		warns                           bool
	}{
		"ACLs":          {func(*config.Config) {}, 200, 401, 401, 403, 200, true},
		"SASL only":     {func(c *config.Config) { c.Access.ACLs, c.Access.TokenSecret = false, "" }, 200, 401, 401, 200, 200, true},
		"require_login": {requireLogin, 401, 401, 401, 403, 401, false},
		"api_key":       {func(c *config.Config) { c.Admin.APIKey = "key" }, 401, 401, 200, 403, 200, false},
		"both":          {func(c *config.Config) { c.Admin.APIKey, c.Admin.RequireLogin = "key", true }, 401, 401, 200, 403, 401, false},
		"require_login without logins": {func(c *config.Config) {
			c.Access.ACLs, c.Access.TokenSecret, c.Listeners, c.Admin.RequireLogin = false, "", nil, true
		}, 200, 403, 403, 403, 200, false},
	} {
		t.Run(name, func(t *testing.T) {
			onHTTPNode(t, test.change, func(n *node, log *nodeLog) {
				n.expect(local, readLog, "", test.local)
				n.expect(proxied, readLog, "", test.proxy)
				n.expect(proxied.with(admin.APIKeyHeader, "key"), readLog, "", test.key)
				n.expect(proxied.as("ann", "ann"), readLog, "", test.user)
				text := n.expect(distant, readStatus, "", test.status)
				if strings.Contains(text, `"warnings"`) != test.warns || test.status == 200 && !strings.Contains(text, `"problems": []`) {
					n.t.Errorf("got %s, want a healthy node that warns: %v", text, test.warns)
				}
				log.expect(test.warns, `"warn"`, "set admin.require_login")
				n.expect(local.with("X-Real-IP", remote).browser(), "GET /topics", "", map[int]int{401: 303, 403: 403}[test.proxy])
			})
		})
	}
}

func TestMetricsNameTopicsOnlyToPermittedScrapers(t *testing.T) {
	for _, public := range []bool{false, true} {
		onHTTPNode(t, func(c *config.Config) { c.Admin.RequireLogin, c.Admin.PublicMetrics = true, public }, func(n *node, _ *nodeLog) {
			s := n.scene()
			n.permit(ann, needsOf(n.t, describes)[0])
			for _, request := range []string{"GET /metrics", "GET /metrics/kafka"} {
				if _, text := n.send(distant, request, ""); strings.Contains(text, s.topic) != public {
					n.t.Errorf("%s names the topic to everybody: got %v", request, !public)
				}
				if !strings.Contains(n.expect(distant.as("ann", "ann"), request, "", 200), s.topic) {
					n.t.Errorf("%s lacks the topic", request)
				}
				n.expect(distant.as("ann", "wrong"), request, "", map[bool]int{false: 401, true: 200}[public])
			}
			if !strings.Contains(n.expect(distant, "GET /metrics", "", 200), "chronik_disk_full 0") {
				n.t.Error("an anonymous scrape lacks the metrics of the node")
			}
			n.expect(distant, readStatus, "", 401)
		})
	}
}

func TestHeadersDoNotChooseTheHostForACLs(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, _ *nodeLog) {
		callers := []caller{local, proxied, distant, distant.with("X-Forwarded-For", "127.0.0.1")}
		for _, test := range []struct {
			allow, deny string
			want        [4]int
		}{
			{"127.0.0.1", "198.51.100.1", [4]int{200, 403, 403, 403}},
			{remote, "198.51.100.1", [4]int{403, 403, 200, 200}},
			{"127.0.0.0/8", "198.51.100.1", [4]int{200, 403, 403, 403}},
			{"*", "127.0.0.1", [4]int{403, 403, 200, 200}},
			{"*", "127.0.0.0/8", [4]int{403, 403, 200, 200}},
			{"*", remote, [4]int{200, 200, 403, 403}},
		} {
			all := right{operation: kmsg.ACLOperationAll, on: kmsg.ACLResourceTypeCluster}
			allow, deny := all.binding("", kmsg.ACLPermissionTypeAllow), all.binding("", kmsg.ACLPermissionTypeDeny)
			allow.Host, deny.Host = test.allow, test.deny
			n.ruleFor(ann, allow, deny)
			for i, c := range callers {
				n.expect(c.as("ann", "ann"), readLog, "", test.want[i])
				n.expect(n.session(c), "GET /nodes", "", test.want[i])         // by the route table
				n.expect(n.session(c), "GET /access/quotas", "", test.want[i]) // by a Kafka request
			}
		}
	})
}

func TestTheAuditLogHasPrincipalAndReason(t *testing.T) {
	onHTTPNode(t, requireLogin, func(n *node, log *nodeLog) {
		wrong := n.expect(distant.as("ann", "hunter2"), readLog, "", 401)
		if unknown := n.expect(distant.as("bob", "hunter2"), readLog, "", 401); unknown != wrong {
			n.t.Errorf("the answers %q and %q reveal which user exists", wrong, unknown)
		}
		for _, header := range []string{"hunter2", "Basic hunter2", "Bearer hunter2", "Basic Og==", "Bearer"} {
			n.expect(local.with("Authorization", header), readLog, "", 401)
		}
		n.expect(distant.as("ann", "ann"), "POST /admin/rebalance", "", 403)
		n.permit(ann, []right{alterCluster})
		n.expect(proxied.as("ann", "ann"), "POST /admin/rebalance", "", 409)
		log.expect(true, `"failed login"`, ann, remote, "wrong password")
		log.expect(true, `"failed login"`, "User:bob", "there is no user")
		log.expect(true, `"refusal"`, ann, "POST /admin/rebalance", "ALTER")
		log.expect(true, `"change"`, ann, "via-127.0.0.1", "Rebalance")
		log.expect(false, "hunter2")
	})
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestABearerTokenIsALogin(t *testing.T) {
	const issuer = "https://login.example"
	key := jose.JSONWebKey{Key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), KeyID: "1", Algorithm: "ES256", Use: "sig"}
	keys := authority.File(t, t.TempDir(), "keys.json", must(json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{key.Public()}})))
	onHTTPNode(t, func(c *config.Config) { // no listener uses the issuer
		c.Access.OpenUnruled = true
		c.OAuth.JWKS, c.OAuth.Issuer, c.OAuth.Audience = keys, issuer, "kafka"
	}, func(n *node, _ *nodeLog) {
		if text := n.expect(local.with("Authorization", "Bearer x"), readLog, "", 401); !strings.Contains(text, "does not accept") {
			n.t.Errorf("got %s, want that no token is examined", text)
		}
	})
	onHTTPNode(t, func(c *config.Config) {
		c.Listeners[0].SASL = append(c.Listeners[0].SASL, config.OAuthBearer)
		c.OAuth.JWKS, c.OAuth.Issuer, c.OAuth.Audience, c.OAuth.GroupsClaim = keys, issuer, "kafka", "groups"
	}, func(n *node, log *nodeLog) {
		var groups []string
		for i := range 500 {
			groups = append(groups, fmt.Sprintf("%036d", i))
		}
		signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil))
		bearer := func(lifetime time.Duration) caller {
			return proxied.with("Authorization", "bearer "+must(jwt.Signed(signer).Claims(map[string]any{
				"iss": issuer, "aud": "kafka", "sub": "robot", "iat": time.Now().Add(-2 * time.Hour).Unix(), "exp": time.Now().Add(lifetime).Unix(), "groups": groups,
			}).Serialize()))
		}
		for _, principal := range []string{"User:robot", "Group:" + groups[499]} {
			n.expect(bearer(time.Hour), readLog, "", 403)
			n.permit(principal, []right{alterCluster})
			n.expect(bearer(time.Hour), readLog, "", 200)
			n.expect(bearer(-time.Hour), readLog, "", 401)
			n.permit(principal, nil)
		}
		log.expect(true, `"failed login"`, config.OAuthBearer, "User:robot", `"reason"`)
	})
}

func TestAClientCertificateIsALoginOnlyWhereItIsSound(t *testing.T) {
	for _, test := range []struct {
		names, principal string
		unruled          bool
		before, after    int // the principal gets its ACL
	}{
		{"", "User:CN=ops", false, 403, 200},
		{"RULE:^CN=(.*)$/$1/", "User:ops", false, 403, 200},
		{"RULE:^OU=(.*)$/$1/", "User:ops", false, 401, 401},
		{"", "User:CN=ops", true, 401, 401},
	} {
		dir, client := t.TempDir(), new(tls.Config)
		onHTTPNode(t, func(c *config.Config) {
			ca := authority.New(t, "Example")
			client.RootCAs = ca.Pool()
			client.Certificates = []tls.Certificate{ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "ops"}}).TLS(t)}
			cert, key := ca.Issue(authority.Wish{Hosts: []string{"localhost"}}).Write(t, dir, "node")
			c.Admin.TLS = config.AdminTLS{Cert: cert, Key: key, CA: authority.File(t, dir, "ca.pem", ca.PEM()), Clients: "requested", Names: test.names}
			c.Access.OpenUnruled = test.unruled
		}, func(n *node, _ *nodeLog) {
			ops := caller{from: remote, tls: client}
			n.expect(caller{tls: client}, readLog, "", 200) // local callers stay trusted
			n.expect(ops, readLog, "", test.before)
			n.permit(test.principal, []right{alterCluster})
			n.expect(ops, readLog, "", test.after)
			n.expect(ops.with("Via", "1.1 proxy"), readLog, "", 401) // the certificate is the proxy's
			n.expect(ops.as("ann", "ann"), readLog, "", 403)
			n.expect(caller{from: remote, tls: &tls.Config{RootCAs: client.RootCAs}}, readLog, "", 401)
		})
	}
}

// Two of three nodes found a cluster. Then one of them is restarted alone.
func TestLoginsWorkBeforeTheFoundingAndWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := testcluster.New(3, configure(requireLogin, func(c *config.Config) {
			c.Bind.Metrics, c.Access.FirstUser = fmt.Sprint("localhost:", 10000+c.NodeID), "root:first"
		}))
		start := func(member *testcluster.Node) (stop func()) {
			member.Launch()
			time.Sleep(5 * time.Second)
			return func() { _ = member.StopWithin(time.Minute) } // The last node cannot hand over.
		}
		first, root := c.Nodes[0], local.as("root", "first")
		n := &node{Node: first, t: t}
		stopFirst, stopSecond := start(first), start(c.Nodes[1])
		defer stopFirst()
		defer stopSecond()
		const found, without = "POST /admin/found", `{"without": [3]}`
		n.expect(local, found, without, 401)
		n.expect(local.as("root", "wrong"), found, without, 503)
		n.expect(local.as("other", "first"), found, without, 503)
		n.expect(root, "GET /admin/clients", "", 503)
		n.expect(root, readStatus+"?node=2", "", 503)
		n.expect(root, readStatus, "", 200)
		n.expect(root, found, without, 200)
		time.Sleep(10 * time.Second)
		n.expect(root, "GET /admin/clients?node=2", "", 200)

		stopSecond()
		n.expect(root, readStatus, "", 200)
		stopFirst()
		first.Config.Access.FirstUser = "root:second"
		defer start(first)()
		n.expect(local, "GET /readyz", "", 503)
		n.expect(root, readStatus, "", 200)
		n.expect(root, "POST /admin/rebalance", "", 503)
		n.expect(local.as("root", "second"), readStatus, "", 503)
	})
}

func TestTheAPIKeyYieldsToALoginOnlyIfACLsDenyByDefault(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*config.Access)
		rule   bool
		want   int
	}{
		"no ACLs":      {func(a *config.Access) { a.ACLs, a.TokenSecret = false, "" }, false, 403},
		"open_unruled": {func(a *config.Access) { a.OpenUnruled = true }, false, 403},
		"open_unruled and a rule that anybody can create": {func(a *config.Access) { a.OpenUnruled = true }, true, 403},
		"ACLs": {func(*config.Access) {}, true, 200},
	} {
		t.Run(name, func(t *testing.T) {
			onHTTPNode(t, func(c *config.Config) {
				c.Admin.APIKey, c.Admin.RequireLogin = "key", true
				test.change(&c.Access)
			}, func(n *node, _ *nodeLog) {
				if test.rule {
					n.permit(ann, []right{alterCluster})
				}
				for _, request := range []string{readLog, "GET /admin/clients", "DELETE /admin/faults", readStatus + "?node=1"} {
					n.expect(distant.as("ann", "ann"), request, "", test.want)
					n.expect(distant.with(admin.APIKeyHeader, "key"), request, "", 200)
				}
				// The key guards neither the routes that are public by default nor the console.
				n.expect(distant.as("ann", "ann"), readStatus, "", 200)
				n.expect(n.session(distant), "POST /tree/1/broker/exporter", "do=disarm", 303)
			})
		})
	}
}
