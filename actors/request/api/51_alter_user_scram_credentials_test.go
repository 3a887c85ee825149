package api

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request/api/internal/common"
	"github.com/chronik-go/chronik/protocol"
)

// newUpgraded returns a cluster whose brokers all read the newest metadata.
func newUpgraded(t *testing.T) *testCluster {
	c := newCluster(t, nil)
	c.serves(1, features.Registered())
	c.serves(2, features.Registered())
	return c
}

func upsertion(user string, m users.Mechanism) kmsg.AlterUserSCRAMCredentialsRequestUpsertion {
	return kmsg.AlterUserSCRAMCredentialsRequestUpsertion{Name: user, Mechanism: int8(m), Iterations: 4096,
		Salt: []byte("salt"), SaltedPassword: []byte("salted")}
}

func TestPasswordsAreSetDescribedAndRemoved(t *testing.T) {
	c := newUpgraded(t)
	alter := func(deletions []kmsg.AlterUserSCRAMCredentialsRequestDeletion,
		upsertions ...kmsg.AlterUserSCRAMCredentialsRequestUpsertion,
	) map[string]protocol.Code {
		codes := map[string]protocol.Code{}
		for _, one := range ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, &kmsg.AlterUserSCRAMCredentialsRequest{
			Deletions: deletions, Upsertions: upsertions}).Results {
			codes[one.User] = protocol.Code(one.ErrorCode)
		}
		return codes
	}
	few, unknown := upsertion("few", users.SHA256), upsertion("unknown", 3)
	few.Iterations = 4095
	got := alter([]kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "gone", Mechanism: 1}}, few, unknown,
		upsertion("ann", users.SHA256), upsertion("bob", users.SHA256), upsertion("bob", users.SHA512), upsertion("", 1))
	for user, want := range map[string]protocol.Code{
		"gone": protocol.ResourceNotFound, "few": protocol.UnacceptableCredential, "ann": protocol.None,
		"unknown": protocol.UnsupportedSaslMechanism, "bob": protocol.DuplicateResource, "": protocol.UnacceptableCredential,
	} {
		if got[user] != want {
			t.Errorf("%q: got %s, want %s", user, got[user], want)
		}
	}
	alter(nil, upsertion("ann", users.SHA512))

	describe := func(names ...string) []kmsg.DescribeUserSCRAMCredentialsResponseResult {
		r := &kmsg.DescribeUserSCRAMCredentialsRequest{}
		for _, name := range names {
			r.Users = append(r.Users, kmsg.DescribeUserSCRAMCredentialsRequestUser{Name: name})
		}
		return ask[*kmsg.DescribeUserSCRAMCredentialsResponse](c.host, r).Results
	}
	if all := describe(); len(all) != 1 || all[0].User != "ann" || len(all[0].CredentialInfos) != 2 {
		t.Errorf("got %+v", all)
	}
	some := describe("ann", "bob", "bob", "eve")
	wantCode(t, "ann", some[0].ErrorCode, protocol.None)
	wantCode(t, "bob", some[1].ErrorCode, protocol.DuplicateResource)
	wantCode(t, "eve", some[2].ErrorCode, protocol.ResourceNotFound)

	alter([]kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: 1}})
	if all := describe("ann"); len(all[0].CredentialInfos) != 1 || all[0].CredentialInfos[0].Mechanism != 2 {
		t.Errorf("got %+v", all)
	}
}

func TestTooManyPasswordsAtOnceAreRefused(t *testing.T) {
	c := newUpgraded(t)
	r := &kmsg.AlterUserSCRAMCredentialsRequest{
		Deletions: make([]kmsg.AlterUserSCRAMCredentialsRequestDeletion, common.MaxChanges+1)}
	got := ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, r).Results
	if len(got) != 1 || protocol.Code(got[0].ErrorCode) != protocol.PolicyViolation || c.submissions != 0 {
		t.Errorf("got %+v after %d changes", got, c.submissions)
	}
}

// newTokenOwner returns a cluster that revokes tokens, where ann has a password, and a request that deletes it.
func newTokenOwner(t *testing.T) (*testCluster, *kmsg.AlterUserSCRAMCredentialsRequest) {
	c := newTokenCluster(t)
	c.env.Settings.Access.DisconnectRevoked = true
	ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, &kmsg.AlterUserSCRAMCredentialsRequest{
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{upsertion("ann", users.SHA256)}})
	return c, &kmsg.AlterUserSCRAMCredentialsRequest{
		Deletions: []kmsg.AlterUserSCRAMCredentialsRequestDeletion{{Name: "ann", Mechanism: int8(users.SHA256)}}}
}

func (c *testCluster) addToken() {
	created := ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{Version: 3})
	wantCode(c, "create", created.ErrorCode, protocol.None)
}

func TestRefusedDeletionKeepsTokens(t *testing.T) {
	c, deletion := newTokenOwner(t)
	c.addToken()
	deletion.Upsertions = append(deletion.Upsertions, upsertion("ann", users.SHA512))
	got := ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, deletion).Results
	wantCode(t, "ann", got[0].ErrorCode, protocol.DuplicateResource)
	if c.image.Tokens().Len() != 1 {
		t.Error("the token was removed")
	}
}

func TestDeletionRemovesTokensThatTheBrokerHadNotSeen(t *testing.T) {
	c, deletion := newTokenOwner(t)
	c.addToken()
	stale := c.image
	c.addToken()
	before := c.submissions
	c.env.Image = func() *image.Image {
		if c.submissions == before {
			return stale
		}
		return c.image
	}
	got := ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, deletion).Results
	if left := c.image.Tokens().Len(); len(got) != 1 || got[0].ErrorCode != 0 || left != 0 {
		t.Errorf("got %+v, and %d tokens are left", got, left)
	}
}

func TestTheLastPasswordOfAListenerUserStays(t *testing.T) {
	c, deletion := newTokenOwner(t)
	c.addToken()
	c.env.ListenersOf = func(string) []string { return []string{"outer"} }
	got := ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, deletion).Results[0]
	wantCode(t, "the last password", got.ErrorCode, protocol.PolicyViolation)
	if got.ErrorMessage == nil || !strings.Contains(*got.ErrorMessage, "listener outer") {
		t.Error("the message does not name the listener")
	}
	if !c.image.Users().Has("ann") || c.image.Tokens().Len() != 1 {
		t.Error("the password or the token was removed")
	}
	ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, &kmsg.AlterUserSCRAMCredentialsRequest{
		Upsertions: []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{upsertion("ann", users.SHA512)}})
	got = ask[*kmsg.AlterUserSCRAMCredentialsResponse](c.host, deletion).Results[0]
	wantCode(t, "one of two passwords", got.ErrorCode, protocol.None)
}
