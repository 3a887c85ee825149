package controller_test

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

var aliceInOps = []acl.Member{{Group: "ops", Principal: "User:alice"}}

func TestMembersAndUnusableACLsSurviveASnapshot(t *testing.T) {
	w, named, token := newWorld(t, 1, nil), readOrders, aToken("a")
	named.Host, token.Groups = "app.example", []string{"dev"}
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
