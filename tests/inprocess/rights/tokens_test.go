package rights

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/protocol"
)

// closed is where clients log in.
const closed = "node:9093"

func withTokens(c *config.Config) {
	c.Listeners = []config.Listener{{Name: "closed", Bind: closed, SASL: []string{login.Plain}}}
	c.Access.TokenSecret = "of the configuration"
}

// member returns a client who has logged in as a new user. ACLs for clients are not about it.
func (n *node) member(name string) *node {
	n.t.Helper()
	salt := []byte("salt")
	salted, err := pbkdf2.Key(sha256.New, name, salt, 4096, sha256.Size)
	if err != nil {
		n.t.Fatal(err)
	}
	n.administer(&kmsg.AlterUserSCRAMCredentialsRequest{
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{
			Name: name, Mechanism: 1, Iterations: 4096, Salt: salt, SaltedPassword: salted,
		}},
	})
	conn, err := n.Cluster.Network.DialContext(n.t.Context(), "tcp", closed)
	if err != nil {
		n.t.Fatal(err)
	}
	one := &node{t: n.t, conn: conn}
	for _, r := range []kmsg.Request{
		&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: login.Plain},
		&kmsg.SASLAuthenticateRequest{Version: 2, SASLAuthBytes: []byte("\x00" + name + "\x00" + name)},
	} {
		if got := codes(one.ask(r)); got != "" {
			n.t.Fatalf("%s cannot log in: %s", name, got)
		}
	}
	return one
}

// grant lets ann do something with a resource.
func (n *node) grant(operation acl.Operation, on acl.Resource) {
	n.t.Helper()
	one := kmsg.NewCreateACLsRequestCreation()
	one.Principal, one.Host, one.PermissionType = "User:ann", "*", kmsg.ACLPermissionTypeAllow
	one.ResourceType, one.ResourceName, one.Operation = on.Type, on.Name, operation
	r := &kmsg.CreateACLsRequest{Version: 3, Creations: []kmsg.CreateACLsRequestCreation{one}}
	if got := codes(n.administer(r)); got != "" {
		n.t.Fatal(got)
	}
	synctest.Wait() // until everybody knows it
}

// token has a client ask for a token of somebody, "" for its own.
func (n *node) token(owner string) *kmsg.CreateDelegationTokenResponse {
	r := &kmsg.CreateDelegationTokenRequest{Version: 3, MaxLifetimeMillis: -1}
	if owner != "" {
		r.OwnerPrincipalType, r.OwnerPrincipalName = new("User"), &owner
	}
	answer := n.ask(r).(*kmsg.CreateDelegationTokenResponse)
	synctest.Wait()
	return answer
}

// tokens returns those that a client sees, each as "owner by requester".
func (n *node) tokens() (seen []string) {
	for _, one := range n.ask(&kmsg.DescribeDelegationTokenRequest{Version: 3}).(*kmsg.DescribeDelegationTokenResponse).
		TokenDetails {
		seen = append(seen, fmt.Sprintf("%s by %s", one.PrincipalName, one.TokenRequesterPrincipalName))
	}
	slices.Sort(seen)
	return seen
}

// TestTokensOfOthersNeedRightsOnTheirOwners has ann make, see and end tokens: her own as she likes, those of bob with
// CREATE_TOKENS and DESCRIBE_TOKENS on him (KIP-373), and none but her own and those that she may renew to their end.
func TestTokensOfOthersNeedRightsOnTheirOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, withTokens)
		ann, bob := n.member("ann"), n.member("bob")
		defer func() { _, _ = ann.conn.Close(), bob.conn.Close() }() // nothing more is sent
		want := func(what string, got any, want any) {
			t.Helper()
			if fmt.Sprint(got) != fmt.Sprint(want) {
				t.Errorf("%s: got %v, want %v", what, got, want)
			}
		}
		want("her own token", codes(ann.token("")), "")
		bobs := bob.token("")
		want("his own token", codes(bobs), "")
		want("a token of bob", codes(ann.token("bob")), protocol.DelegationTokenAuthorizationFailed)
		n.grant(acl.DescribeTokens, acl.User("User:bob"))
		want("a token of bob, whose tokens she may see", codes(ann.token("bob")), protocol.DelegationTokenAuthorizationFailed)
		want("what she sees then", ann.tokens(), []string{"ann by ann", "bob by bob"})
		n.grant(acl.CreateTokens, acl.User("User:bob"))
		made := ann.token("bob")
		want("a token of bob, for whom she may make some", codes(made), "")
		want("a token of eve", codes(ann.token("eve")), protocol.DelegationTokenAuthorizationFailed)
		want("what bob sees", bob.tokens(), []string{"bob by ann", "bob by bob"})
		for _, one := range []*kmsg.CreateDelegationTokenResponse{bobs, made} {
			renew := &kmsg.RenewDelegationTokenRequest{Version: 2, HMAC: one.HMAC, RenewTimeMillis: -1}
			expire := &kmsg.ExpireDelegationTokenRequest{Version: 2, HMAC: one.HMAC, ExpiryPeriodMillis: -1}
			want("to renew a token of bob", codes(ann.ask(renew)), protocol.DelegationTokenOwnerMismatch)
			want("to end a token of bob", codes(ann.ask(expire)), protocol.DelegationTokenOwnerMismatch)
			want("to renew his own", codes(bob.ask(renew)), "")
			want("to end his own", codes(bob.ask(expire)), "")
		}
	})
}

// TestTokensAreSeenByWhoHadThemMade has ann make a token for bob, and see it without a right to see his tokens.
func TestTokensAreSeenByWhoHadThemMade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := startNode(t, withTokens)
		ann := n.member("ann")
		defer func() { _ = ann.conn.Close() }() // nothing more is sent
		n.grant(acl.CreateTokens, acl.User("User:bob"))
		if got := codes(ann.token("bob")); got != "" {
			t.Fatal(got)
		}
		if got := ann.tokens(); !slices.Equal(got, []string{"bob by ann"}) {
			t.Errorf("ann sees %v, want the token that she had made", got)
		}
	})
}
