package controller_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/protocol"
)

var aliceInOps = []acl.Member{{Group: "ops", Principal: "User:alice"}}

func TestRolesAndRangesWaitForTheLastUpgrade(t *testing.T) {
	group, cidr, long, plain, token := readOrders, readOrders, readOrders, readOrders, aToken("a")
	group.Principal, cidr.Host, long.Host, plain.Host = "Group:ops", "10.0.0.0/8", "0:0:0:0:0:0:0:1", "::1"
	token.Groups = []string{"ops"}
	create := func(b ...acl.Binding) any { return controller.CreateACLs{ACLs: b} }
	for _, request := range []any{
		create(group), create(cidr), create(long), controller.CreateToken{Token: token}, controller.AlterMembers{Add: aliceInOps},
	} {
		w, older := newWorld(t, 2, nil), features.Registered()
		older[features.Format] = features.Range{Min: 1, Max: image.RolesFormat - 1}
		w.upgraded(1)
		w.do(controller.RegisterBroker{ID: 2, Directory: [16]byte{2}, Features: older})
		w.do(create(plain))
		w.do(controller.CreateToken{Token: aToken("without groups")})
		_, planned := w.planner.Plan(w.tail, request)
		for _, err := range []error{planned, controller.CheckFormat(w.tail, request)} {
			if protocol.CodeOf(err) != protocol.UnsupportedVersion {
				t.Errorf("%+v: got %v", request, err)
			}
		}
		w.upgraded(2)
		w.do(request)
	}
}

func TestMembersAndUnusableACLsSurviveASnapshot(t *testing.T) {
	w, named, token := newWorld(t, 1, nil), readOrders, aToken("a")
	named.Host, token.Groups = "app.example", []string{"dev"}
	w.upgraded(1)
	w.do(controller.AlterMembers{Add: slices.Repeat(aliceInOps, 2)})
	w.do(controller.CreateACLs{ACLs: []acl.Binding{named}})
	w.do(controller.CreateToken{Token: token})
	w.do(controller.AlterCredential{Key: alice, Credential: &aPassword})
	w.do(controller.AlterCredential{Key: alice}) // The membership outlives the password.
	var err error
	if w.tail, err = image.FromSnapshot(w.tail.Snapshot()); err != nil {
		t.Fatal(err)
	}
	stored, _ := w.tail.Tokens().Find("a")
	members := slices.Collect(w.tail.ACLs().Members())
	if !slices.Equal(members, aliceInOps) || !slices.Equal(stored.Groups, token.Groups) || !w.tail.ACLs().Has(named) {
		t.Errorf("got the members %v, the token's groups %v and %d ACLs", members, stored.Groups, w.tail.ACLs().Len())
	}
	w.do(controller.AlterMembers{Remove: aliceInOps})
	w.do(controller.DeleteACLs{Filters: []acl.Filter{{
		Type: named.Type, Name: &named.Name, Kind: named.Kind, Principal: &named.Principal, Host: &named.Host,
		Operation: kmsg.ACLOperationAny, Permission: kmsg.ACLPermissionTypeAny,
	}}})
	if left := w.tail.ACLs(); left.Len() != 0 || left.MemberCount() != 0 {
		t.Errorf("%d ACLs and %d members are left", left.Len(), left.MemberCount())
	}
	for _, principal := range []string{"alice", "User:", "User:*", "Group:dev", "User:\xff"} {
		_, err := w.planner.Plan(w.tail, controller.AlterMembers{Add: []acl.Member{{Group: "ops", Principal: principal}}})
		if protocol.CodeOf(err) != protocol.InvalidRequest {
			t.Errorf("the member %q: got %v", principal, err)
		}
	}
}
