package acl

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
)

func TestTenantsAuthorizeTheirNames(t *testing.T) {
	rule := func(principal, topic string, permission kmsg.ACLPermissionType) Binding {
		return Binding{
			Pattern{Topic(topic), kmsg.ACLResourcePatternTypeLiteral}, Entry{principal, wildcard, Read, permission},
		}
	}
	rules := Set{}.WithTenants(tenants.Set{}.
		With(&tenants.Tenant{Name: "b", Prefix: "b-", Members: []string{"User:bob"}}).
		With(&tenants.Tenant{Name: "a", Prefix: "a-", Members: []string{"Group:team"}, Admins: []string{"User:amy"}})).
		WithMember(Member{"team", "User:ann"}).
		With(rule("User:ann", "a-secret", kmsg.ACLPermissionTypeDeny)).
		With(rule("User:bob", "a-shared", kmsg.ACLPermissionTypeAllow))
	type decision struct {
		user      string
		operation Operation
		on        Resource
		want      Reason
	}
	cases := []decision{
		{"ann", Read, Topic("a-secret"), DenyRule}, {"bob", Read, Topic("a-shared"), AllowRule},
		{"bob", Write, Topic("a-shared"), NoRule}, {"bob", Read, Topic("a"), OpenUnruled},
		{"bob", Read, Group("dlq.a-1"), OpenUnruled}, {"bob", Describe, User("a-1"), NoRule},
		{"bob", Delete, Cluster, NoRule}, {"bob", Read, Topic("_schemas"), NoRule},
	}
	for _, on := range []Resource{Topic("a-1"), Topic("dlq.a-1"), Group("a-"), TransactionalID("a-1"), Subject("a-1")} {
		cases = append(cases, decision{"ann", Write, on, TenantMember}, decision{"ann", Delete, on, NoRule},
			decision{"amy", Delete, on, TenantMember}, decision{"bob", Describe, on, NoRule})
	}
	for _, c := range cases {
		got := rules.Decide(Question{Principal: UserPrefix + c.user, Operation: c.operation}, c.on, true)
		if got.Reason != c.want || got.Allowed == (c.want == NoRule || c.want == DenyRule) {
			t.Errorf("%s, %v on %v: got %+v, want %s", c.user, c.operation, c.on, got, c.want)
		}
	}
	for user, want := range map[string]bool{"ann": true, "eve": false} {
		if got := rules.AllowsSome(Question{Principal: UserPrefix + user, Operation: Write}, Topic("").Type); got != want {
			t.Errorf("%s may write to some topic: got %v, want %v", user, got, want)
		}
	}
}
