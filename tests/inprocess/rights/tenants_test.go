package rights

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/internal/admintag"
	"github.com/chronik-go/chronik/protocol"
)

// These are the prefixes of the client's tenant and of another one. Each tenant is named by its prefix and "team".
const own, foreign = "own-", "foreign-"

// ownedTypes are the resources that have a tenant.
var ownedTypes = []acl.ResourceType{
	kmsg.ACLResourceTypeTopic, kmsg.ACLResourceTypeGroup, kmsg.ACLResourceTypeTransactionalId,
}

// withTenants runs a test without and with access.open_unruled.
func withTenants(t *testing.T, test func(t *testing.T, change func(*config.Config))) {
	for _, open := range []bool{false, true} {
		t.Run(fmt.Sprint("open_unruled=", open), func(t *testing.T) {
			t.Parallel()
			test(t, func(c *config.Config) { c.Access.OpenUnruled = open })
		})
	}
}

func describingTenant(name string) kmsg.Request {
	return &kmsg.DescribeConfigsRequest{Version: 4, Resources: []kmsg.DescribeConfigsRequestResource{
		{ResourceType: admintag.TenantResource, ResourceName: name},
	}}
}

// changingTenant returns the request that creates or changes the tenant with a prefix.
func (n *node) changingTenant(prefix string, change func(*tenants.Tenant)) kmsg.Request {
	t := tenants.Tenant{Name: prefix + "team", Prefix: prefix}
	for _, stored := range n.administer(describingTenant(t.Name)).(*kmsg.DescribeConfigsResponse).Resources[0].Configs {
		if err := json.Unmarshal([]byte(*stored.Value), &t); err != nil {
			n.t.Fatal(err)
		}
	}
	change(&t)
	return &kmsg.IncrementalAlterConfigsRequest{Version: 1, Resources: []kmsg.IncrementalAlterConfigsRequestResource{{
		ResourceType: admintag.TenantResource, ResourceName: t.Name,
		Configs: []kmsg.IncrementalAlterConfigsRequestResourceConfig{{Name: admintag.TenantConfig, Value: new(t.String())}},
	}}}
}

// joinTenant makes a principal the only member or the only admin of a tenant.
func (n *node) joinTenant(prefix, principal string, isAdmin bool) {
	n.t.Helper()
	r := n.changingTenant(prefix, func(t *tenants.Tenant) {
		if t.Members, t.Admins = []string{principal}, nil; isAdmin {
			t.Members, t.Admins = nil, t.Members
		}
	})
	if got := codes(n.administer(r)); got != "" {
		n.t.Fatal(got)
	}
	synctest.Wait()
}

// tenantScene returns a scene whose resources of some types are foreign. The others are the client's own.
func (n *node) tenantScene(foreignTypes ...acl.ResourceType) *scene {
	n.owners = map[acl.ResourceType]string{}
	for _, kind := range ownedTypes {
		if n.owners[kind] = own; slices.Contains(foreignTypes, kind) {
			n.owners[kind] = foreign
		}
	}
	return n.scene()
}

// ownedRight returns the right of a clause that a tenant can give.
func (c clause) ownedRight() (right, bool) {
	at := slices.IndexFunc(c, func(r right) bool { return slices.Contains(ownedTypes, r.on) })
	return c[max(at, 0)], at >= 0
}

// beyondTenant returns the first need that the client's own tenant does not meet, or nil.
func beyondTenant(needs []clause, isAdmin bool) clause {
	forMembers := []acl.Operation{acl.Read, acl.Write, acl.Create, acl.Describe, acl.DescribeConfigs}
	for _, need := range needs {
		if r, isOwned := need.ownedRight(); !isOwned || !isAdmin && !slices.Contains(forMembers, r.operation) {
			return need
		}
	}
	return nil
}

// Every use of every API is tried by a client without any ACL: in its newest version, and with
// access.open_unruled in its oldest.
func TestATenantNeitherSeesNorChangesAnotherThroughKafkasAPIs(t *testing.T) {
	withTenants(t, func(t *testing.T, change func(*config.Config)) {
		synctest.Test(t, func(t *testing.T) {
			n := startNode(t, change)
			n.joinTenant(foreign, "User:bob", true)
			n.tenantScene(ownedTypes...).begin() // No list may have this scene.
			offered := (&scene{node: n}).does(kmsg.ApiVersions, 3, software).(*kmsg.ApiVersionsResponse)
			for _, api := range offered.ApiKeys {
				lines := slices.DeleteFunc(slices.Clone(table), func(one row) bool { return one.key.Int16() != api.ApiKey })
				if len(lines) == 0 && protocol.Supports(api.ApiKey, api.MaxVersion) {
					t.Errorf("%s has no line in table_test.go: which tenant may use it?", kmsg.NameForKey(api.ApiKey))
				}
				for _, line := range lines {
					version := min(line.last, api.MaxVersion)
					for n.Config.Access.OpenUnruled && version > line.first && protocol.Supports(api.ApiKey, version-1) {
						version--
					}
					n.checkRowInTenant(line, version)
				}
			}
		})
	})
}

// checkRowInTenant makes each resource of a line foreign in turn, and then none.
func (n *node) checkRowInTenant(line row, version int16) {
	prepare := func(isAdmin bool, foreignTypes ...acl.ResourceType) *trial {
		s := n.tenantScene(foreignTypes...)
		request := s.request(line.key, version)
		if line.change != nil {
			line.change(s, request)
		}
		n.rule(nil)
		n.joinTenant(own, clientPrincipal, isAdmin)
		return &trial{s, line, request, s.look()}
	}
	needs := needsOf(n.t, line.needs)
	for _, need := range needs {
		if r, isOwned := need.ownedRight(); isOwned && !r.some {
			prepare(true, r.on).refused(need)
		}
	}
	trial := prepare(false)
	if missing := beyondTenant(needs, false); missing != nil {
		trial.refused(missing)
		n.joinTenant(own, clientPrincipal, true)
	}
	if missing := beyondTenant(needs, true); missing != nil {
		trial.refused(missing)
	} else {
		trial.passes(nil)
	}
}

// checkNoForeignName fails if an answer has a name of the other tenant that the client has not named itself.
func (t *trial) checkNoForeignName(answer kmsg.Response) {
	if bytes.Contains(answer.AppendTo(nil), []byte(foreign)) && !bytes.Contains(t.request.AppendTo(nil), []byte(foreign)) {
		t.wrong("in a tenant", "the answer names what another has: %s", shown(answer))
	}
}

// The system topics, delegation tokens and the tenants themselves have no tenant's prefix, and yet lead to its data.
func TestATenantDoesNotReachAnotherThroughWhatTheyShare(t *testing.T) {
	withTenants(t, func(t *testing.T, change func(*config.Config)) {
		synctest.Test(t, func(t *testing.T) {
			n := startNode(t, withTokens, change)
			user, bob := n.member("ann"), n.member("bob")
			defer func() { _, _ = user.conn.Close(), bob.conn.Close() }() // Nothing more is sent.
			n.joinTenant(own, ann, true)
			n.joinTenant(foreign, "User:bob", true)
			s := n.tenantScene(ownedTypes...)
			n.rule(nil)
			want := func(what string, answer kmsg.Response, code string) {
				t.Helper()
				if got := codes(answer); !strings.HasSuffix(got, code) || (got == "") != (code == "") {
					t.Errorf("%s: got %q, want %q", what, got, code)
				}
			}
			const denied = "AUTHORIZATION_FAILED"
			for _, system := range systemtopics.All {
				s.topic = system.Name
				r := s.request(kmsg.Fetch, 12)
				fetch(s, r)
				want("reading "+system.Name, user.ask(r), denied)
			}
			want("his token", bob.token(""), "")
			want("a token of his", user.token("bob"), denied)
			if seen := user.tokens(); len(seen) > 0 {
				t.Errorf("she sees the tokens %v", seen)
			}
			if got := shown(user.ask(describingTenant(""))); strings.Contains(got, foreign) || !strings.Contains(got, own) {
				t.Errorf("got the tenants %s, want only hers", got)
			}
			want("his tenant", user.ask(describingTenant(foreign+"team")), denied)
			addsEve := func(t *tenants.Tenant) { t.Members = []string{"User:eve"} }
			want("his members", user.ask(n.changingTenant(foreign, addsEve)), denied)
			want("a new tenant", user.ask(n.changingTenant("new-", addsEve)), denied)
			want("her prefix", user.ask(n.changingTenant(own, func(t *tenants.Tenant) { t.Prefix = "o" })), denied)
			want("her members", user.ask(n.changingTenant(own, addsEve)), "")
		})
	})
}
