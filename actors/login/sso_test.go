package login

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/tests/harness/oidcmock"
)

// signOn runs the flow for a person. Each change may alter what the console has when the browser returns.
func signOn(
	t *testing.T, options OAuthOptions, person oidcmock.Person, changes ...func(*AuthRequest, url.Values),
) (*Identity, *Error) {
	t.Helper()
	sso, request := openIssuers(t, options).SSO()[0], NewAuthRequest("https://console.example/callback")
	address := must(sso.AuthURL(t.Context(), request, "state"))
	response := options.Transport.(*oidcmock.Provider).Authorize(address, person).Query()
	for _, change := range changes {
		change(&request, response)
	}
	result, err := sso.Finish(t.Context(), request, response, "https://console.example/login")
	if err != nil {
		return nil, refused(t, nil, err, oidcmock.ClientSecret, request.Verifier)
	}
	return &result.Identity, nil
}

func TestSignOnChecksTheTokensAndFindsTheGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider, other := oidcmock.New("https://staff.example"), oidcmock.New("https://other.example")
		options := discovering(provider)
		options.UserPrefix, options.GroupPrefix = "u/", "g/"
		for want, person := range map[string]oidcmock.Person{
			`User:u/ann ["g/id"]`:     {ID: members{"groups": "id"}},
			`User:u/ann ["g/access"]`: {AccessToken: provider.Token(members{"groups": "access"})},
			`User:u/ann ["g/info"]`:   {UserInfo: members{"sub": "ann", "groups": "info"}},
			`User:u/ann []`: {
				AccessToken: provider.Token(members{"sub": "bob", "groups": "of bob"}), UserInfo: members{"sub": "ann"},
			},
			"UserInfo failed":    {AccessToken: other.Token(members{"iss": provider.Issuer, "groups": "forged"})},
			"another subject":    {UserInfo: members{"sub": "bob", "groups": "of bob"}},
			"overage":            {ID: members{"hasgroups": true}, UserInfo: members{"sub": "ann"}},
			"neither a text":     {ID: members{"groups": 7}, UserInfo: members{"sub": "ann"}},
			"signature is wrong": {SignedBy: other},
			"different provider": {ID: members{"iss": other.Issuer}},
			"expected audience":  {ID: members{"aud": "kafka"}},
			"another client":     {ID: members{"aud": []string{oidcmock.ClientID, "web"}, "azp": "web"}},
			"nonce":              {ID: members{"nonce": nil}},
			"that ended":         {ID: members{"exp": time.Now().Unix() - 1}},
			"without an end":     {ID: members{"exp": nil}},
			"without a subject":  {ID: members{"sub": nil}},
		} {
			if got := outcome(signOn(t, options, person)); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	})
}

func TestSignOnRefusesAWrongResponse(t *testing.T) {
	for want, change := range map[string]func(*AuthRequest, url.Values){
		"invalid_grant":  func(r *AuthRequest, _ url.Values) { r.Verifier = NewAuthRequest("").Verifier },
		"nonce":          func(r *AuthRequest, _ url.Values) { r.Nonce = NewAuthRequest("").Nonce },
		"another issuer": func(_ *AuthRequest, query url.Values) { query.Set("iss", "https://other.example") },
		"access_denied":  func(_ *AuthRequest, query url.Values) { query.Set("error", "access_denied") },
		"without a code": func(_ *AuthRequest, query url.Values) { query.Del("code") },
	} {
		synctest.Test(t, func(t *testing.T) {
			options := discovering(oidcmock.New("https://staff.example"))
			if got := outcome(signOn(t, options, oidcmock.Person{}, change)); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}

func TestSignOnByEmailWithTheSecretInTheForm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		provider := oidcmock.New("https://staff.example")
		provider.Metadata["token_endpoint_auth_methods_supported"] = []string{"client_secret_post"}
		options := discovering(provider)
		options.SubjectClaim, options.GroupsClaim, options.SSO.MaxSession = "email", "", time.Minute
		person := oidcmock.Person{UserInfo: members{"sub": "ann", "email": "ann@example.com"}}
		who, refusal := signOn(t, options, person)
		if refusal != nil || who.Principal != "User:ann@example.com" || time.Until(who.Until) != time.Minute {
			t.Errorf("got %+v, %#v", who, refusal)
		}
		person.UserInfo["email_verified"] = false
		if got := outcome(signOn(t, options, person)); !strings.Contains(got, "not verified") {
			t.Errorf("an address that is not verified: %s", got)
		}
	})
}

func TestNobodySignsOnAsAnAdministratorOrUnderATakenName(t *testing.T) {
	taken := func(string) error { return errors.New("is taken") }
	for want, change := range map[string]func(*OAuthOptions){
		"needs access.acls":    func(o *OAuthOptions) { o.SSO.Unrestricted = true },
		`user "ann" is taken`:  func(o *OAuthOptions) { o.UserTaken = taken },
		`group "ops" is taken`: func(o *OAuthOptions) { o.GroupTaken = taken },
	} {
		synctest.Test(t, func(t *testing.T) {
			options := discovering(oidcmock.New("https://staff.example"))
			change(&options)
			if got := outcome(signOn(t, options, oidcmock.Person{ID: members{"groups": "ops"}})); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
}
