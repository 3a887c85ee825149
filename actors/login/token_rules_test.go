package login

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/tests/harness/oidcmock"
)

func TestAccessTokensAndSignOnsObeyTheSameClaimRules(t *testing.T) {
	const email, unverified, lacking = "ann@example.com", "not verified", "without the required claim"
	for _, c := range []struct {
		subject, required string
		claims            members
		want              string
	}{
		{"email", "", members{"email": email}, "User:" + email},
		{"email", "", members{"email": email, "email_verified": true}, "User:" + email},
		{"email", "", members{"email": email, "email_verified": "True"}, "User:" + email},
		{"email", "", members{"email": email, "email_verified": false}, unverified},
		{"email", "", members{"email": email, "email_verified": "False"}, unverified},
		{"email", "", members{"email": email, "email_verified": 0}, unverified},
		{"upn", "", members{"upn": "Ann@example.com", "email": email, "email_verified": false}, unverified},
		{"sub", "", members{"email": email, "email_verified": false}, "User:ann"},
		{"sub", ` hd = "example.com"`, members{"hd": "example.com"}, "User:ann"},
		{"sub", "hd=example.com", members{"hd": "example.com.example"}, lacking},
		{"sub", "hd=example.com", members{}, lacking},
		{"sub", "hd", members{"hd": ""}, lacking},
		{"sub", "amr=mfa,amr=pwd", members{"amr": []string{"pwd", "mfa"}}, "User:ann"},
		{"sub", "amr=pwd,amr=mfa", members{"amr": []string{"pwd"}}, lacking},
		{"sub", "email_verified=true", members{"email_verified": true}, "User:ann"},
		{"sub", "email_verified=true", members{"email_verified": "true"}, "User:ann"},
		{"sub", "org.id=12345678", members{"org": members{"id": 12345678}}, "User:ann"},
	} {
		synctest.Test(t, func(t *testing.T) {
			provider := oidcmock.New("https://staff.example")
			options := discovering(provider)
			options.SubjectClaim, options.GroupsClaim = c.subject, ""
			options.RequiredClaims = strings.FieldsFunc(c.required, func(r rune) bool { return r == ',' })
			expectOutcome(t, openIssuers(t, options), provider.Token(c.claims), c.want)
			c.claims["sub"] = "ann"
			people := []oidcmock.Person{{ID: c.claims, UserInfo: members{"sub": "ann"}}, {UserInfo: c.claims}}
			for _, person := range people {
				if got := outcome(signOn(t, options, person)); !strings.Contains(got, c.want) {
					t.Errorf("sign-on of %+v: got %s, want %s", person, got, c.want)
				}
			}
		})
	}
}

func TestTokenRulesChangeWithoutARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		staff, partner := oidcmock.New("https://staff.example"), oidcmock.New("https://partner.example")
		options, current := discovering(partner), OAuthOptions{Audience: []string{"kafka"}}
		options.Current = func() OAuthOptions { return current }
		oauth := openIssuers(t, discovering(staff), options)
		expectOutcome(t, oauth, partner.Token(), "User:ann")

		current.UserPrefix, current.SSO.MaxSession = "p/", time.Minute
		expectOutcome(t, oauth, partner.Token(), "User:p/ann")
		expectOutcome(t, oauth, staff.Token(members{"sub": "p/ann"}), "prefix of another issuer")
		who, refusal := signOn(t, options, oidcmock.Person{})
		if refusal != nil || time.Until(who.Until) != time.Minute {
			t.Errorf("got %+v, %#v, want a session of a minute", who, refusal)
		}

		current.Audience = nil
		expectOutcome(t, oauth, partner.Token(), "another audience")
	})
}
