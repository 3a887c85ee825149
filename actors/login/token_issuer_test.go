package login

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/tests/harness/oidcmock"
)

// discovering returns the options of an issuer that is found by discovery.
func discovering(provider *oidcmock.Provider) OAuthOptions {
	return OAuthOptions{
		Issuer: provider.Issuer, Audience: []string{"kafka"}, GroupsClaim: "groups", Transport: provider,
		SSO: SSOOptions{ClientID: oidcmock.ClientID, ClientSecret: oidcmock.ClientSecret},
	}
}

// openIssuers returns after the first attempt to read each issuer's keys.
func openIssuers(t *testing.T, options ...OAuthOptions) *OAuth {
	oauth := must(OpenOAuth(options...))
	t.Cleanup(oauth.Close)
	synctest.Wait()
	return oauth
}

// outcome describes a login as `User:ann ["a" "b"]`, or as the cause of its refusal.
func outcome(who *Identity, refusal *Error) string {
	if refusal != nil {
		return refusal.Cause
	}
	return fmt.Sprintf("%s %q", who.Principal, slices.Collect(who.Groups.All()))
}

func expectOutcome(t *testing.T, oauth *OAuth, token, want string) {
	t.Helper()
	if got := outcome(present(t, authenticatorOf(oauth), token)); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func expectProblem(t *testing.T, oauth *OAuth, want string) {
	t.Helper()
	if got := oauth.Problems(); len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("got the problems %q, want one with %q", got, want)
	}
}

func TestIssuersCannotSpeakForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		staff, partner := oidcmock.New("https://staff.example"), oidcmock.New("https://partner.example")
		prefixed := discovering(partner)
		prefixed.UserPrefix, prefixed.GroupPrefix, prefixed.AllowNoAudience = "partner/", "p/", true
		oauth := openIssuers(t, discovering(staff), prefixed)
		for token, want := range map[string]string{
			staff.Token(members{"groups": "ops"}):       `User:ann ["ops"]`,
			partner.Token(members{"groups": "ops"}):     `User:partner/ann ["p/ops"]`,
			partner.Token(members{"iss": staff.Issuer}): "signature is wrong",
			staff.Token(members{"sub": "partner/ann"}):  "prefix of another issuer",
			staff.Token(members{"groups": "p/ops"}):     "prefix of another issuer",
			staff.Token(members{"aud": nil}):            "allow_no_audience",
			partner.Token(members{"aud": nil}):          "User:partner/ann []",
			partner.Token(members{"aud": []string{}}):   "User:partner/ann []",
			partner.Token(members{"aud": "web"}):        "another audience",
		} {
			expectOutcome(t, oauth, token, want)
		}
	})
}

func TestAnIssuerOnlyForTheConsoleAcceptsNoAccessToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := oidcmock.New("https://staff.example")
		options := discovering(provider)
		options.Audience = nil
		oauth := openIssuers(t, options)
		for _, audience := range []any{nil, "kafka", oidcmock.ClientID} {
			expectOutcome(t, oauth, provider.Token(members{"aud": audience}), "audience")
		}
	})
}

func TestAProviderThatIsDownIsReportedAndHoldsUpNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		staff, partner := oidcmock.New("https://staff.example"), oidcmock.New("https://partner.example")
		partner.Down.Store(true)
		oauth := openIssuers(t, discovering(partner), discovering(staff))
		expectProblem(t, oauth, partner.Issuer+" has no usable keys")
		expectOutcome(t, oauth, staff.Token(), "User:ann")
		expectOutcome(t, oauth, partner.Token(), "connection refused")

		partner.Down.Store(false)
		time.Sleep(keysBackoff.Max + time.Second)
		if problems := oauth.Problems(); problems != nil {
			t.Errorf("after the provider's return: %q", problems)
		}

		partner.Down.Store(true)
		time.Sleep(2 * time.Hour)
		expectProblem(t, oauth, "older ones are used")
		expectOutcome(t, oauth, partner.Token(), "User:ann")
	})
}

func TestAFailedDiscoveryIsRepeatedWithoutASignOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := oidcmock.New("https://staff.example")
		options := discovering(provider)
		options.Keys = fmt.Sprint(provider.Metadata["jwks_uri"])
		oauth := openIssuers(t, options)
		provider.Down.Store(true)
		if _, err := oauth.SSO()[0].AuthURL(t.Context(), NewAuthRequest("https://console.example"), "1"); err == nil {
			t.Fatal("a sign-on began although the provider is down")
		}
		time.Sleep(3 * keysBackoff.Max)
		expectProblem(t, oauth, "the endpoints")

		provider.Down.Store(false)
		time.Sleep(keysBackoff.Max + time.Second)
		if problems := oauth.Problems(); problems != nil {
			t.Errorf("after the provider's return: %q", problems)
		}
	})
}

func TestDiscoveryRefusesUnsafeMetadata(t *testing.T) {
	for _, c := range []struct{ member, value, want string }{
		{"issuer", "https://staff.example/", "must match exactly"},
		{"jwks_uri", "", "no jwks_uri"},
		{"jwks_uri", "file:///keys", "jwks_uri is no http"},
		{"jwks_uri", "http://staff.example/keys", "jwks_uri has no TLS"},
		{"token_endpoint", "http://staff.example/token", "token_endpoint has no TLS"},
		{"end_session_endpoint", "javascript:void(0)", "end_session_endpoint is no http"},
		{"padding", strings.Repeat("x", maxDocumentBytes), "more than"},
	} {
		synctest.Test(t, func(t *testing.T) {
			provider := oidcmock.New("https://staff.example")
			provider.Metadata[c.member] = c.value
			oauth := openIssuers(t, discovering(provider))
			expectProblem(t, oauth, c.want)
			expectOutcome(t, oauth, provider.Token(), c.want)
		})
	}
}

func TestGroupsClaim(t *testing.T) {
	for _, c := range []struct{ path, claims, want string }{
		{"groups", `{"groups": ["b", "a", "b", ""]}`, `ann ["a" "b"]`},
		{"groups", `{"groups": "CN=Domain Users,DC=example"}`, `ann ["CN=Domain Users,DC=example"]`},
		{"groups", `{}`, "ann []"},
		{"", `{"groups": ["a"], "hasgroups": true}`, "ann []"},
		{"realm_access.roles", `{"realm_access": {"roles": ["a"]}}`, `ann ["a"]`},
		{"realm_access.roles", `{"realm_access": {"roles": null}}`, "ann []"},
		{"resource_access.my.app.roles", `{"resource_access": {"my.app": {"roles": ["a"]}}}`, `ann ["a"]`},
		{"https://app.example/groups", `{"https://app.example/groups": ["a"]}`, `ann ["a"]`},
		{"realm_access.roles", `{"realm_access": ["a"]}`, "no JSON object"},
		{"groups", `{"groups": ["a", 7]}`, "neither"},
		{"groups", `{"groups": ["a", null]}`, "neither"},
		{"groups", `{"groups": {"a": true}}`, "neither"},
		{"groups", `{"hasgroups": true}`, "overage"},
		{"groups", `{"_claim_names": {"groups": "src1"}}`, "overage"},
		{"roles", `{"_claim_names": {"groups": "src1"}, "roles": ["a"]}`, `ann ["a"]`},
	} {
		synctest.Test(t, func(t *testing.T) {
			var claims members
			if err := json.Unmarshal([]byte(c.claims), &claims); err != nil {
				t.Fatal(err)
			}
			provider := oidcmock.New("https://staff.example")
			options := discovering(provider)
			options.GroupsClaim = c.path
			expectOutcome(t, openIssuers(t, options), provider.Token(claims), c.want)
		})
	}
}
