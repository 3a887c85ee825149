package rights

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"io"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/tests/harness/authority"
	"github.com/chronik-go/chronik/tests/harness/oidcmock"
)

const (
	registerOrders = "POST /subjects/orders-value/versions"
	stringSchema   = `{"schema":"\"string\""}`
)

var registryClient = distant.with("Content-Type", "application/json")

// withRegistry puts the schema registry at the address that node.send uses.
func withRegistry(c *config.Config) {
	c.Bind.Metrics, c.Registry.Bind, c.Admin.Pprof, c.Admin.Faults = config.Off, httpAddress, false, false
}

func allowOn(on acl.Resource, operation acl.Operation) kmsg.CreateACLsRequestCreation {
	return kmsg.CreateACLsRequestCreation{
		ResourceType: on.Type, ResourceName: on.Name, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
		Host: "*", Operation: operation, PermissionType: kmsg.ACLPermissionTypeAllow,
	}
}

func allowSubjects(prefix string) kmsg.CreateACLsRequestCreation {
	all := allowOn(acl.Subject(prefix), kmsg.ACLOperationAll)
	all.ResourcePatternType = kmsg.ACLResourcePatternTypePrefixed
	return all
}

// Each request is sent with no permission, with every permission but the required one, and with only that one.
func TestRegistryRoutesNeedTheirPermission(t *testing.T) {
	const level, mode = `{"compatibility":"FULL"}`, `{"mode":"READWRITE"}`
	orders, user := acl.Subject("orders-value"), registryClient.as("ann", "ann")
	onHTTPNode(t, withRegistry, func(n *node, log *nodeLog) {
		for _, route := range []struct {
			request, body string
			needs         acl.Operation
			on            acl.Resource
		}{
			{registerOrders, stringSchema, acl.Write, orders},
			{"POST /subjects/:.:orders-value/versions", stringSchema, acl.Write, orders},
			{"GET /subjects/orders-value/versions", "", acl.Describe, orders},
			{"GET /subjects/orders%2Dvalue/versions/1", "", acl.Read, orders},
			{"GET /subjects/orders-value/versions/latest/schema", "", acl.Read, orders},
			{"GET /subjects/orders-value/versions/1/referencedby", "", acl.Read, orders},
			{"POST /subjects/orders-value", stringSchema, acl.Read, orders},
			{"POST /compatibility/subjects/orders-value/versions", stringSchema, acl.Read, orders},
			{"POST /compatibility/subjects/orders-value/versions/1", stringSchema, acl.Read, orders},
			{"GET /schemas/ids/1", "", acl.Read, orders},
			{"GET /schemas/ids/1/schema?subject=other", "", acl.Read, orders},
			{"GET /schemas/ids/1/subjects", "", acl.Read, orders},
			{"GET /schemas/ids/1/versions", "", acl.Read, orders},
			{"POST /contexts/.eu/subjects/orders-value/versions", stringSchema, acl.Write, acl.Subject(":.eu:orders-value")},
			{"PUT /config/orders-value", level, acl.AlterConfigs, orders},
			{"GET /config/orders-value", "", acl.DescribeConfigs, orders},
			{"DELETE /config/orders-value", "", acl.AlterConfigs, orders},
			{"PUT /mode/orders-value", mode, acl.AlterConfigs, orders},
			{"GET /mode/orders-value", "", acl.DescribeConfigs, orders},
			{"DELETE /mode/orders-value", "", acl.AlterConfigs, orders},
			{"PUT /config", level, acl.AlterConfigs, acl.Cluster},
			{"PUT /config/:.eu:", level, acl.AlterConfigs, acl.Cluster},
			{"GET /config", "", acl.DescribeConfigs, acl.Cluster},
			{"DELETE /config", "", acl.AlterConfigs, acl.Cluster},
			{"PUT /mode", mode, acl.AlterConfigs, acl.Cluster},
			{"GET /mode", "", acl.DescribeConfigs, acl.Cluster},
			{"DELETE /subjects/orders-value/versions/1", "", acl.Delete, orders},
			{"DELETE /subjects/orders-value?permanent=true", "", acl.Delete, orders},
		} {
			allowed, denied := allowOn(route.on, route.needs), allowOn(route.on, route.needs)
			denied.PermissionType = kmsg.ACLPermissionTypeDeny
			n.expect(registryClient, route.request, route.body, 401)
			n.ruleFor(ann)
			n.expect(user, route.request, route.body, 403)
			n.ruleFor(ann, allowSubjects(""), allowOn(acl.Cluster, kmsg.ACLOperationAll), denied)
			n.expect(user, route.request, route.body, 403)
			n.ruleFor(ann, allowed)
			n.expect(user, route.request, route.body, 200)
		}
		n.expect(user, "DELETE /subjects/orders-value", "", 404)
		log.expect(true, `"refusal"`, ann, remote, `"registry"`, "WRITE", "SUBJECT:orders-value")
		log.expect(true, `"change"`, ann, "CLUSTER:kafka-cluster", `"registry"`)
		log.expect(true, `"change"`, ann, "SUBJECT:orders-value", "REGISTRY_CHANGE_FAILED")
	})
}

func TestTheRegistryHidesOtherSubjects(t *testing.T) {
	user := registryClient.as("ann", "ann")
	onHTTPNode(t, withRegistry, func(n *node, log *nodeLog) {
		n.ruleFor(ann, allowSubjects(""))
		for _, subject := range []string{"orders-value", "secret", ":.secret:a"} {
			n.expect(user, "POST /subjects/"+subject+"/versions", stringSchema, 200)
		}
		n.ruleFor(ann, allowSubjects("orders-"))
		for _, path := range []string{"/subjects", "/subjects?subjectPrefix=:*:", "/schemas", "/schemas/ids/1/subjects", "/schemas/ids/1/versions"} {
			if text := n.expect(user, "GET "+path, "", 200); strings.Contains(text, "secret") || !strings.Contains(text, "orders-value") {
				n.t.Errorf("%s: got %s", path, text)
			}
		}
		log.expect(false, `"refusal"`)
		n.expect(user, registerOrders, `{"schema":"\"string\"","references":[{"name":"a","subject":"secret","version":1}]}`, 403)
		n.expect(user, "GET /subjects/secret/metadata?key=a&value=b", "", 403)
		n.expect(user, "PUT /mode/orders-new", `{"mode":"IMPORT"}`, 403)
		n.expect(user, "DELETE /contexts/.secret", "", 403)
		n.send(user, "PUT /config/orders-alias", `{"alias":"secret"}`)
		if response, text := n.send(user, "GET /subjects/orders-alias/versions/1", ""); response.StatusCode == 200 {
			n.t.Errorf("an alias reveals %s", text)
		}
	})
}

func TestTheRegistryNeedsALoginIfAListenerDoes(t *testing.T) {
	for _, test := range []struct {
		sasl, acls       bool
		anonymous, wrong int
	}{{false, false, 200, 200}, {false, true, 403, 401}, {true, false, 401, 401}} {
		onHTTPNode(t, func(c *config.Config) {
			withRegistry(c)
			if c.Access.ACLs, c.Access.TokenSecret, c.Admin.APIKey = test.acls, "", "key"; !test.sasl {
				c.Listeners = nil
			}
		}, func(n *node, log *nodeLog) {
			for _, anonymous := range []caller{local, distant, distant.with(admin.APIKeyHeader, "key")} {
				n.expect(anonymous, "GET /config", "", test.anonymous)
			}
			response, text := n.send(distant.as("ann", "hunter2"), "GET /config", "")
			challenged := response.Header.Get("WWW-Authenticate") != "" && strings.Contains(text, `"error_code"`)
			if response.StatusCode != test.wrong || challenged != (test.wrong == 401) {
				n.t.Errorf("%+v: a wrong password gets %s, %s", test, response.Status, text)
			}
			log.expect(test.wrong == 401, `"failed login"`, ann, remote, `"registry"`)
			log.expect(false, "hunter2")
			n.expect(registryClient.as("ann", "ann").with("Sec-Fetch-Site", "cross-site"), registerOrders, stringSchema, 403)
		})
	}
}

func TestTokensAndCertificatesAreLoginsOfTheRegistry(t *testing.T) {
	dir, provider, secure := t.TempDir(), oidcmock.New("https://login.example"), registryClient
	keys := must(io.ReadAll(must(provider.RoundTrip(httptest.NewRequest("GET", "/keys", nil))).Body))
	certified := secure
	onHTTPNode(t, func(c *config.Config) {
		withRegistry(c)
		c.OAuth.JWKS, c.OAuth.Issuer, c.OAuth.Audience, c.OAuth.GroupsClaim = authority.File(t, dir, "keys.json", keys), provider.Issuer, "kafka", "groups"
		ca := authority.New(t, "Example")
		secure.tls, certified.tls = &tls.Config{RootCAs: ca.Pool()}, &tls.Config{RootCAs: ca.Pool()}
		certified.tls.Certificates = []tls.Certificate{ca.Issue(authority.Wish{Subject: pkix.Name{CommonName: "ops"}}).TLS(t)}
		cert, key := ca.Issue(authority.Wish{Hosts: []string{"localhost"}}).Write(t, dir, "node")
		c.Registry.TLS = config.RegistryTLS{Cert: cert, Key: key, CA: authority.File(t, dir, "ca.pem", ca.PEM()), Clients: "requested", Names: "RULE:^CN=(.*)$/$1/"}
	}, func(n *node, _ *nodeLog) {
		bearer := func(claims oidcmock.Claims) caller {
			return secure.with("Authorization", "Bearer "+provider.Token(claims))
		}
		for principal, user := range map[string]caller{"User:ops": certified, "Group:dev": bearer(oidcmock.Claims{"sub": "app", "groups": []string{"dev"}})} {
			n.expect(user, registerOrders, stringSchema, 403)
			n.ruleFor(principal, allowSubjects("orders"))
			n.expect(user, registerOrders, stringSchema, 200)
		}
		expired, asStoredUser := bearer(oidcmock.Claims{"sub": "app", "exp": 1}), bearer(oidcmock.Claims{"sub": "ann"})
		for _, unknown := range []caller{secure, certified.with("Via", "1.1 proxy"), expired, asStoredUser} {
			n.expect(unknown, registerOrders, stringSchema, 401)
		}
	})
}
