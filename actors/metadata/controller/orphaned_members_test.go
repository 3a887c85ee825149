package controller_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/protocol"
)

var (
	grantOps    = controller.AlterMembers{Add: aliceInOps}
	setAlice    = controller.AlterCredential{Key: alice, Credential: &aPassword}
	deleteAlice = controller.AlterCredential{Key: alice}
)

func TestAUserThatIsCreatedAgainInheritsNoRole(t *testing.T) {
	other := controller.AlterCredential{
		Key:        users.Key{User: alice.User, Mechanism: users.SHA512},
		Credential: new(users.FromSalted(users.SHA512, make([]byte, 64), []byte("salt"), 4096)),
	}
	restore := controller.AlterMembers{AddOrphaned: aliceInOps}
	for name, c := range map[string]struct {
		requests []any
		member   bool
	}{
		"granted before the first password": {[]any{grantOps, setAlice}, true},
		"another password":                  {[]any{setAlice, grantOps, setAlice}, true},
		"another mechanism":                 {[]any{setAlice, grantOps, other, deleteAlice, setAlice}, true},
		"only a certificate is left":        {[]any{setAlice, grantOps, deleteAlice}, true},
		"created again":                     {[]any{setAlice, grantOps, deleteAlice, other}, false},
		"granted again":                     {[]any{setAlice, grantOps, deleteAlice, grantOps, setAlice}, true},
		"restored":                          {[]any{restore}, true},
		"created after a restore":           {[]any{restore, setAlice}, false},
		"created before a restore":          {[]any{setAlice, restore}, false},
		"granted before a restore":          {[]any{grantOps, restore, setAlice}, true},
	} {
		w := newWorld(t, 1, nil)
		for _, request := range c.requests {
			w.do(request)
			var err error
			if w.tail, err = image.FromSnapshot(w.tail.Snapshot()); err != nil {
				t.Fatal(err)
			}
		}
		if got := w.tail.ACLs().HasMember(aliceInOps[0]); got != c.member {
			t.Errorf("%s: got the membership %t, want %t", name, got, c.member)
		}
	}
}

func TestCreatingAUserAgainLiftsNoDENY(t *testing.T) {
	deny := readOrders
	deny.Principal, deny.Permission = "Group:ops", kmsg.ACLPermissionTypeDeny
	for _, decision := range []any{grantOps, controller.AlterMembers{Remove: aliceInOps}} {
		w := newWorld(t, 1, nil)
		for _, request := range []any{controller.CreateACLs{ACLs: []acl.Binding{deny}}, setAlice, grantOps, deleteAlice} {
			w.do(request)
		}
		if _, err := w.planner.Plan(w.tail, setAlice); protocol.CodeOf(err) != protocol.PolicyViolation {
			t.Errorf("got %v, want a refusal", err)
		}
		w.do(decision)
		w.do(setAlice)
	}
}
