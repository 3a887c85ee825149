package config

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

const (
	oauthKey   = "oauth"
	issuersKey = "issuers"
)

// maxIssuers bounds [[issuers]]; a longer list is a mistake.
const maxIssuers = 100

// OAuth describes an issuer of tokens, for OAUTHBEARER and for single sign-on to the console. It is the table
// [oauth], and each entry of [[issuers]]. A program starts an entry from Default().OAuth.
type OAuth struct {
	JWKS         string        `toml:"jwks" scope:"node" property:"sasl.oauthbearer.jwks.endpoint.url" help:"file or URL of the JWKS that verifies OAuth tokens; empty: it is found by OpenID discovery at the issuer (sasl.oauthbearer.jwks.endpoint.url)"`
	CA           string        `toml:"ca" scope:"node" is:"path" help:"PEM file with the CA of the OAuth provider's certificate, trusted in addition to the system's CAs"`
	Issuer       string        `toml:"issuer" scope:"cluster" property:"sasl.oauthbearer.expected.issuer" help:"issuer that a token must name in its iss claim (sasl.oauthbearer.expected.issuer); further issuers are entries of [[issuers]], with the keys of this table"`
	Audience     string        `toml:"audience" scope:"cluster" stricter:"intersection" separator:"," property:"sasl.oauthbearer.expected.audience" help:"accepted audiences, separated by commas; the aud claim of a token must include one of them (sasl.oauthbearer.expected.audience)"`
	Scope        string        `toml:"scope" scope:"cluster" stricter:"union" separator:"," help:"scopes that an access token must all have, separated by commas"`
	ClockSkew    time.Duration `toml:"clock_skew" scope:"cluster" default:"30s" range:"0s.." stricter:"lower" property:"sasl.oauthbearer.clock.skew.seconds" help:"clock skew that is allowed between the token issuer and this node (sasl.oauthbearer.clock.skew.seconds)"`
	SubjectClaim string        `toml:"subject_claim" scope:"cluster" default:"sub" stricter:"none" property:"sasl.oauthbearer.sub.claim.name" help:"token claim with the name of the user (sasl.oauthbearer.sub.claim.name)"`
	ScopeClaim   string        `toml:"scope_claim" scope:"cluster" default:"scope" stricter:"none" property:"sasl.oauthbearer.scope.claim.name" help:"token claim with the scopes (sasl.oauthbearer.scope.claim.name)"`
	Refresh      time.Duration `toml:"refresh" scope:"node" default:"1h" range:"1s.." property:"sasl.oauthbearer.jwks.endpoint.refresh.ms" help:"how often the JWKS is refreshed (sasl.oauthbearer.jwks.endpoint.refresh.ms)"`

	AllowNoAudience bool   `toml:"allow_no_audience" scope:"cluster" default:"false" stricter:"false" help:"accept tokens that name no audience; tokens for other audiences are still refused"`
	RequiredClaims  string `toml:"required_claims" scope:"cluster" stricter:"union" separator:"," help:"claims that every token must have, as NAME=VALUE separated by commas, such as hd=example.com"`
	GroupsClaim     string `toml:"groups_claim" scope:"cluster" stricter:"none" help:"token claim with the groups of the user, such as groups or realm_access.roles; empty: tokens name no groups"`
	UserPrefix      string `toml:"user_prefix" scope:"cluster" stricter:"none" help:"prefix for the user names of this issuer; a token with the name of a user who has a password is refused, unless this is explicitly empty"`
	GroupPrefix     string `toml:"group_prefix" scope:"cluster" stricter:"none" help:"prefix for the group names of this issuer; without one, a token with the group of a stored role is refused, unless this is explicitly empty"`

	ClientID     string `toml:"client_id" scope:"node" help:"OAuth client id of the console at the provider; it enables single sign-on, which needs access.acls or required_claims"`
	ClientSecret string `toml:"client_secret" scope:"node" is:"secret" help:"OAuth client secret that belongs to client_id; empty for a public client"`
	ClientScopes string `toml:"client_scopes" scope:"node" default:"openid,profile,email" help:"scopes that single sign-on requests, separated by commas"`
	Name         string `toml:"name" scope:"node" default:"the host of the issuer" help:"name of the provider on the login page, and in the redirect URI /login/NAME/callback"`
}

// acceptsAccessTokens reports whether any token of the issuer can be valid for OAUTHBEARER.
func (o OAuth) acceptsAccessTokens() bool {
	return o.Issuer != "" && (strings.Trim(o.Audience, ", ") != "" || o.AllowNoAudience)
}

// TokenIssuers returns the trusted OAuth token issuers: [oauth], if it is complete, and the entries of
// [[issuers]].
func (c *Config) TokenIssuers() []OAuth {
	if key, _ := c.OAuth.flaw(); key != "" {
		return c.Issuers
	}
	return append([]OAuth{c.OAuth}, c.Issuers...)
}

// NeedsTokenIssuers reports whether a mistake in an issuer's settings or files stops the node. That is not so
// for an [oauth] table that stands alone, with neither a listener nor single sign-on that uses it.
func (c *Config) NeedsTokenIssuers() bool {
	offersBearer := func(l Listener) bool { return slices.Contains(l.SASL, OAuthBearer) }
	return len(c.Issuers) > 0 || c.OAuth.ClientID != "" || slices.ContainsFunc(c.Listeners, offersBearer)
}

// acceptsAccessTokens reports whether a listener can offer OAUTHBEARER.
func (c *Config) acceptsAccessTokens() bool {
	return c.OAuth.acceptsAccessTokens() || slices.ContainsFunc(c.Issuers, OAuth.acceptsAccessTokens)
}

// flaw returns the first key that makes the issuer unusable, with the reason. The key is empty if none does.
func (o OAuth) flaw() (key, reason string) {
	discoverable := plainWebURL(o.Issuer) != nil
	switch {
	case o.Issuer == "":
		return "issuer", "is missing; it is the claim iss of the tokens, such as https://login.example"
	case o.ClientSecret != "" && o.ClientID == "":
		return "client_id", "is missing, although client_secret is set"
	case !o.acceptsAccessTokens() && o.ClientID == "":
		return "audience", "is missing; if the tokens name no audience, set allow_no_audience"
	case !discoverable && o.ClientID != "":
		return "issuer", "must be a URL like https://login.example for single sign-on"
	case !discoverable && o.JWKS == "":
		return "jwks", "is missing, and discovery needs an issuer that is a URL like https://login.example"
	case o.Name != "" && (!validHost(o.Name) || strings.Trim(o.Name, ".") == ""):
		return "name", fmt.Sprintf("%q is no name: give one of letters, digits, . _ and -", o.Name)
	}
	return "", ""
}

// plainWebURL returns nil unless text is an http or https URL without credentials, query and fragment.
func plainWebURL(text string) *url.URL {
	address, err := url.Parse(text)
	if err != nil || address.Hostname() == "" || address.User != nil || strings.ContainsAny(text, "?#") {
		return nil
	}
	if address.Scheme != "http" && address.Scheme != "https" {
		return nil
	}
	return address
}

// completeIssuers fills in and checks [oauth] and [[issuers]]. The listeners are complete by then.
func (c *Config) completeIssuers(found *problems) (notes []string) {
	if len(c.Issuers) > maxIssuers {
		found.add("", issuersKey, fmt.Sprintf("%d are listed; at most %d can be", len(c.Issuers), maxIssuers))
		return nil
	}
	o := &c.OAuth
	o.complete(oauthKey, found)
	isGiven := o.Issuer+o.JWKS+o.Audience+o.ClientID+o.ClientSecret != ""
	if len(c.Issuers) > 0 { // Entries inherit nothing, so a restriction in [oauth] would be lost silently.
		isGiven = *o != Default().OAuth
	}
	switch key, reason := o.flaw(); {
	case key == "" || !isGiven:
	case c.NeedsTokenIssuers():
		found.add("", oauthKey+"."+key, reason)
	default:
		notes = append(notes, "[oauth] has no effect: "+key+" "+reason)
	}
	c.Issuers = slices.Clone(c.Issuers) // The caller's entries stay as they are.
	for i := range c.Issuers {
		c.Issuers[i].complete(issuersKey, found)
		if key, reason := c.Issuers[i].flaw(); key != "" {
			found.add("", issuersKey+"."+key, fmt.Sprintf("entry %d: %s", i+1, reason))
		}
	}
	issuers := c.TokenIssuers()
	for i, one := range issuers {
		for _, earlier := range issuers[:i] {
			compareIssuers(&earlier, &one, found)
		}
	}
	return notes
}

func (o *OAuth) complete(table string, found *problems) {
	v := validator{found, &Config{OAuth: *o}, map[string]bool{}}
	for _, s := range settings {
		if name, isOfIssuer := strings.CutPrefix(s.Key, oauthKey+"."); isOfIssuer {
			s.Key = table + "." + name
			v.checkRange(s)
		}
	}
	if err := checkRequiredClaims(o.RequiredClaims); err != nil {
		found.add("", table+".required_claims", err.Error())
	}
	if address := plainWebURL(o.Issuer); address != nil && o.ClientID != "" && o.Name == "" {
		o.Name = address.Hostname()
	}
}

// checkRequiredClaims refuses an entry that would hold for no token.
func checkRequiredClaims(list string) error {
	const padding = " \t\r\n\"'"
	for entry := range strings.SplitSeq(list, ",") {
		entry = strings.TrimSpace(entry)
		name, value, _ := strings.Cut(entry, "=")
		if entry != "" && (strings.Trim(name, padding) == "" || strings.Trim(value, padding) == "") {
			return fmt.Errorf("%q is not NAME=VALUE, such as hd=example.com; every entry must hold", entry)
		}
	}
	return nil
}

// compareIssuers refuses two issuers that cannot be told apart.
func compareIssuers(a, b *OAuth, found *problems) {
	switch {
	case a.Issuer == b.Issuer:
		found.add("", issuersKey+".issuer", fmt.Sprintf("%q is listed twice", a.Issuer))
	case a.ClientID != "" && b.ClientID != "" && a.Name == b.Name:
		found.add("", issuersKey+".name", fmt.Sprintf("%q is the name of two providers; set name", a.Name))
	}
}

// completeConsoleURL writes admin.console_url as an origin, without a slash at its end.
func (a *Admin) completeConsoleURL(found *problems) {
	if a.ConsoleURL == "" {
		return
	}
	address := plainWebURL(a.ConsoleURL)
	if address == nil || address.Path != "" && address.Path != "/" {
		found.add("", "admin.console_url", "is no URL without a path, like https://chronik.example")
		return
	}
	a.ConsoleURL = address.Scheme + "://" + strings.ToLower(address.Host)
}

// expandIssuerPaths replaces ~ in the files of [[issuers]].
func (c *Config) expandIssuerPaths(home string, found *problems) {
	for i := range c.Issuers {
		for key, field := range map[string]*string{"jwks": &c.Issuers[i].JWKS, "ca": &c.Issuers[i].CA} {
			if !strings.HasPrefix(*field, "~") {
				continue
			}
			path, err := expandPath(*field, home)
			if err != nil {
				found.add("", issuersKey+"."+key, err.Error())
			}
			*field = path
		}
	}
}
