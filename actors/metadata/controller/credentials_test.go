package controller_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/protocol"
)

var (
	alice     = users.Key{User: "alice", Mechanism: users.SHA256}
	aPassword = users.FromSalted(users.SHA256, []byte("salted"), []byte("salt"), users.MinIterations)
)

func TestPasswordsAreSetAndRemoved(t *testing.T) {
	w := newWorld(t, 1, nil)
	refused := func(what string, key users.Key, c *users.Credential, want protocol.Code) {
		t.Helper()
		_, err := w.planner.Plan(w.tail, controller.AlterCredential{Key: key, Credential: c})
		if protocol.CodeOf(err) != want {
			t.Errorf("%s: got %v, want %s", what, err, want)
		}
	}
	few, many, short := aPassword, aPassword, aPassword
	few.Iterations, many.Iterations, short.StoredKey = users.MinIterations-1, users.MaxIterations+1, []byte("x")
	refused("no such password", alice, nil, protocol.ResourceNotFound)
	refused("no name", users.Key{Mechanism: users.SHA256}, &aPassword, protocol.UnacceptableCredential)
	refused("no text", users.Key{User: "\xff", Mechanism: users.SHA256}, &aPassword, protocol.UnacceptableCredential)
	refused("long name", users.Key{User: strings.Repeat("x", 1025), Mechanism: users.SHA256}, &aPassword,
		protocol.UnacceptableCredential)
	refused("no mechanism", users.Key{User: "alice"}, &aPassword, protocol.UnsupportedSaslMechanism)
	refused("few iterations", alice, &few, protocol.UnacceptableCredential)
	refused("many iterations", alice, &many, protocol.UnacceptableCredential)
	refused("half a key", alice, &short, protocol.UnacceptableCredential)

	w.do(controller.AlterCredential{Key: alice, Credential: &aPassword})
	secret := string(w.tail.Secret())
	if _, has := w.tail.Users().Find("alice", users.SHA256); !has {
		t.Error("alice has no password")
	}
	w.do(controller.AlterCredential{Key: alice})
	if w.tail.Users().Len() != 0 {
		t.Error("alice still has a password")
	}
	w.do(controller.AlterCredential{Key: alice, Credential: &aPassword})
	if len(secret) != 32 || string(w.tail.Secret()) != secret {
		t.Errorf("the secret %x became %x", secret, w.tail.Secret())
	}
}

func TestFirstUserMayDoEverything(t *testing.T) {
	first := users.Account{Name: "admin", Credentials: map[users.Mechanism]users.Credential{}}
	for _, m := range users.Mechanisms() {
		first.Credentials[m] = users.FromSalted(m, []byte("salted"), []byte("salt"), users.MinIterations)
	}
	planner, err := controller.NewPlanner(1, nil, rand.NewChaCha8([32]byte{1}))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := planner.Plan(image.New(), controller.FormCluster{ClusterID: "c", First: first})
	if err != nil {
		t.Fatal(err)
	}
	if len(plan.Next.Secret()) == 0 {
		t.Error("there are users and no secret")
	}
	for _, m := range users.Mechanisms() {
		if _, has := plan.Next.Users().Find("admin", m); !has {
			t.Errorf("no password for %s", m)
		}
	}
	for _, on := range []acl.Resource{acl.Cluster, acl.Topic("a"), acl.Group("a"), acl.TransactionalID("a"),
		acl.DelegationToken("a"), acl.User("User:a")} {
		for operation := acl.Read; operation <= acl.DescribeTokens; operation++ {
			who := acl.Question{Principal: "User:admin", Host: "h", Operation: operation}
			if !plan.Next.ACLs().Allows(who, on, false) {
				t.Errorf("admin may not %s %v", operation, on)
			}
			if who.Principal = "User:eve"; plan.Next.ACLs().Allows(who, on, false) {
				t.Errorf("eve may %s %v", operation, on)
			}
		}
	}
	first.Credentials[users.SHA512] = users.Credential{}
	if _, err := planner.Plan(image.New(), controller.FormCluster{ClusterID: "c", First: first}); err == nil {
		t.Error("a user without a password")
	}
}
