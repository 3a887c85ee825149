package api

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api/internal/security"
	"github.com/chronik-go/chronik/protocol"
)

const tokenSecret = "of the configuration"

func newTokenCluster(t *testing.T) *testCluster {
	c := newUpgraded(t)
	c.env.Settings.Access.TokenSecret = tokenSecret
	c.client = request.Client{Principal: "User:ann"}
	return c
}

func TestTokensAreMadeRenewedAndRemoved(t *testing.T) {
	versions(t, kmsg.CreateDelegationToken, func(t *testing.T, version int16) {
		c := newTokenCluster(t)
		made := ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{Version: version,
			Renewers:          []kmsg.CreateDelegationTokenRequestRenewer{{PrincipalType: "User", PrincipalName: "bob"}},
			MaxLifetimeMillis: (48 * time.Hour).Milliseconds()})
		wantCode(t, "create", made.ErrorCode, protocol.None)
		if made.PrincipalName != "ann" || made.ExpiryTimestamp-made.IssueTimestamp != tokenLifetime.Milliseconds() ||
			made.MaxTimestamp-made.IssueTimestamp != (48*time.Hour).Milliseconds() {
			t.Errorf("got %+v", made)
		}
		now := time.UnixMilli(made.IssueTimestamp)
		valid, is := c.image.Tokens().Valid(made.TokenID, tokenSecret, now)
		if !is || valid.Owner != "User:ann" || len(valid.Credentials) != len(users.Mechanisms()) {
			t.Errorf("the token %+v is valid: %v", valid, is)
		}
		if _, is := c.image.Tokens().Valid(made.TokenID, "another one", now); is {
			t.Error("it is valid with another secret")
		}
		if _, is := c.image.Tokens().Valid(made.TokenID, tokenSecret, now.Add(25*time.Hour)); is {
			t.Error("it is valid for longer than it was made for")
		}

		v := min(version, 2)
		c.client.Principal = "User:eve"
		renew := &kmsg.RenewDelegationTokenRequest{Version: v, HMAC: made.HMAC, RenewTimeMillis: -1}
		wantCode(t, "renewed by another one", ask[*kmsg.RenewDelegationTokenResponse](c.host, renew).ErrorCode,
			protocol.DelegationTokenOwnerMismatch)
		c.client.Principal = "User:bob"
		renewed := ask[*kmsg.RenewDelegationTokenResponse](c.host, renew)
		wantCode(t, "renewed", renewed.ErrorCode, protocol.None)
		if renewed.ExpiryTimestamp < made.ExpiryTimestamp {
			t.Errorf("it ends at %d, before %d", renewed.ExpiryTimestamp, made.ExpiryTimestamp)
		}
		seen := ask[*kmsg.DescribeDelegationTokenResponse](c.host, &kmsg.DescribeDelegationTokenRequest{Version: version})
		if len(seen.TokenDetails) != 1 || string(seen.TokenDetails[0].HMAC) != string(made.HMAC) {
			t.Errorf("got %+v", seen.TokenDetails)
		}
		expire := &kmsg.ExpireDelegationTokenRequest{Version: v, HMAC: made.HMAC, ExpiryPeriodMillis: -1}
		wantCode(t, "expired", ask[*kmsg.ExpireDelegationTokenResponse](c.host, expire).ErrorCode, protocol.None)
		wantCode(t, "expired again", ask[*kmsg.ExpireDelegationTokenResponse](c.host, expire).ErrorCode,
			protocol.DelegationTokenNotFound)
	})
}

func TestTokensAreForThoseWhoHaveLoggedIn(t *testing.T) {
	c := newTokenCluster(t)
	create := func() int16 {
		return ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{Version: 3}).ErrorCode
	}
	c.client = request.Client{Principal: request.Anonymous}
	wantCode(t, "no login", create(), protocol.DelegationTokenRequestNotAllowed)
	c.client = request.Client{Principal: "User:ann", Token: true}
	wantCode(t, "by token", create(), protocol.DelegationTokenRequestNotAllowed)
	c.client.Token, c.env.Settings.Access.TokenSecret = false, ""
	wantCode(t, "no secret", create(), protocol.DelegationTokenAuthDisabled)
	if c.submissions != 0 {
		t.Errorf("%d changes were asked for", c.submissions)
	}
}

func TestTokensOfOthersAreHidden(t *testing.T) {
	c := newTokenCluster(t)
	c.env.Settings.Access.Enforced = true
	made := ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{Version: 3})
	wantCode(t, "create", made.ErrorCode, protocol.None)
	c.client.Principal = "User:eve"
	all := &kmsg.DescribeDelegationTokenRequest{Version: 3}
	if seen := ask[*kmsg.DescribeDelegationTokenResponse](c.host, all); len(seen.TokenDetails) != 0 {
		t.Errorf("eve sees %d tokens", len(seen.TokenDetails))
	}
}

// TestWhoHadATokenMadeSeesIt, also when it asks for its own, but cannot renew it.
func TestWhoHadATokenMadeSeesIt(t *testing.T) {
	c := newTokenCluster(t)
	kind, bob := "User", "bob"
	made := ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{
		Version: 3, OwnerPrincipalType: &kind, OwnerPrincipalName: &bob})
	wantCode(t, "create for bob", made.ErrorCode, protocol.None)
	c.env.Settings.Access.Enforced = true
	for _, owners := range [][]kmsg.DescribeDelegationTokenRequestOwner{
		nil, {{PrincipalType: "User", PrincipalName: "ann"}}, {{PrincipalType: "User", PrincipalName: "bob"}},
	} {
		r := &kmsg.DescribeDelegationTokenRequest{Version: 3, Owners: owners}
		if seen := ask[*kmsg.DescribeDelegationTokenResponse](c.host, r); len(seen.TokenDetails) != 1 {
			t.Errorf("ann sees %d tokens of %v", len(seen.TokenDetails), owners)
		}
	}
	renew := &kmsg.RenewDelegationTokenRequest{Version: 2, HMAC: made.HMAC, RenewTimeMillis: -1}
	wantCode(t, "renewed by ann", ask[*kmsg.RenewDelegationTokenResponse](c.host, renew).ErrorCode,
		protocol.DelegationTokenOwnerMismatch)
}

// TestTokensOfManyOwnersAreFoundAtOnce asks with a request that has many names and little else. Its cost is not
// the product of owners and tokens.
func TestTokensOfManyOwnersAreFoundAtOnce(t *testing.T) {
	c := newTokenCluster(t)
	r := &kmsg.DescribeDelegationTokenRequest{Version: 3,
		Owners: make([]kmsg.DescribeDelegationTokenRequestOwner, 100_000)}
	costWithMore := func(tokens int) time.Duration {
		for range tokens {
			ask[*kmsg.CreateDelegationTokenResponse](c.host, &kmsg.CreateDelegationTokenRequest{Version: 3})
		}
		return cost(t, func() {
			seen := security.DescribeDelegationToken(c.env, c.client, &protocol.Request{Body: r}).(*kmsg.DescribeDelegationTokenResponse)
			if seen.ErrorCode != 0 || len(seen.TokenDetails) != 0 {
				t.Errorf("nobody has %d tokens", len(seen.TokenDetails))
			}
		})
	}
	if one, hundred := costWithMore(1), costWithMore(99); hundred > 8*one {
		t.Errorf("the request costs %v with one token and %v with a hundred, want about the same", one, hundred)
	}
	r.Owners = append(r.Owners[:1], kmsg.DescribeDelegationTokenRequestOwner{PrincipalType: "User", PrincipalName: "ann"})
	if seen := ask[*kmsg.DescribeDelegationTokenResponse](c.host, r); len(seen.TokenDetails) != 100 {
		t.Errorf("ann has %d tokens, want 100", len(seen.TokenDetails))
	}
}

func TestATokenKeepsTheClaimedGroupsOfItsOwnerOnly(t *testing.T) {
	c := newTokenCluster(t)
	c.client.Groups = acl.NewGroups("temps")
	create := func(kind, name string) *kmsg.CreateDelegationTokenResponse {
		return ask[*kmsg.CreateDelegationTokenResponse](c.host,
			&kmsg.CreateDelegationTokenRequest{Version: 3, OwnerPrincipalType: &kind, OwnerPrincipalName: &name})
	}
	for owner, want := range map[string]acl.Groups{"": c.client.Groups, "ann": c.client.Groups, "bob": {}} {
		id := create("User", owner).TokenID
		if token, found := c.image.Tokens().Find(id); !found || acl.NewGroups(token.Groups...) != want {
			t.Errorf("owner %q: got %+v, want the groups %v", owner, token, want)
		}
	}
	wantCode(t, "a group as the owner", create("Group", "admins").ErrorCode, protocol.InvalidPrincipalType)
}
