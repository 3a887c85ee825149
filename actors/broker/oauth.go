package broker

import (
	"fmt"
	"strings"

	"github.com/chronik-go/chronik/actors/login"
)

// openOAuth begins to follow the keys of all token issuers, for the listeners, the admin routes and the
// console. Without an issuer, a.security.oauth stays nil.
func (a *Actor) openOAuth() error {
	settings := &a.options.Config
	var issuers []login.OAuthOptions
	for _, o := range settings.TokenIssuers() {
		issuers = append(issuers, login.OAuthOptions{
			Keys: o.JWKS, CA: o.CA, Issuer: o.Issuer, Refresh: o.Refresh, ClockSkew: o.ClockSkew,
			Audience: listOf(o.Audience), AllowNoAudience: o.AllowNoAudience, Scope: listOf(o.Scope),
			SubjectClaim: o.SubjectClaim, ScopeClaim: o.ScopeClaim, GroupsClaim: o.GroupsClaim,
			UserPrefix: o.UserPrefix, GroupPrefix: o.GroupPrefix, Log: a.options.Log,
			SSO: login.SSOOptions{
				Name: o.Name, ClientID: o.ClientID, ClientSecret: o.ClientSecret,
				Scopes:     strings.Fields(strings.ReplaceAll(o.ClientScopes, ",", " ")),
				MaxSession: max(settings.Access.Reauthenticate, 0), // Unlimited is negative.
			},
		})
	}
	if len(issuers) == 0 {
		return nil
	}
	oauth, err := login.OpenOAuth(issuers...)
	problems := oauth.Problems
	if err != nil {
		if settings.NeedsTokenIssuers() {
			return fmt.Errorf("token %w", err)
		}
		a.options.Log.Warn().Err(err).Msg("[oauth] cannot be used, so all tokens are refused")
		problems = func() []string { return []string{"all tokens are refused: " + err.Error()} }
	}
	a.security.oauth = oauth
	a.report.issuerProblems.Store(&problems)
	return nil
}

// tokenIssuerProblems returns a sentence for each issuer whose keys or endpoints cannot be read.
func (r *report) tokenIssuerProblems() []string {
	if problems := r.issuerProblems.Load(); problems != nil {
		return (*problems)()
	}
	return nil
}
