package login

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/rs/zerolog"
)

// OAuthOptions describe one token issuer. They correspond to Kafka's sasl.oauthbearer.* configs.
type OAuthOptions struct {
	// Keys is the file, or the http or https URL, of the issuer's public keys: a JWKS (RFC 7517). If it is
	// empty, Issuer is a URL and the keys are found by OpenID Connect Discovery.
	Keys string

	// CA is a file of certificates to trust at the provider, beside those of the system. Empty: none.
	CA string

	Issuer   string   // must equal the token's iss claim
	Audience []string // the token's aud claim must include one of these

	// AllowNoAudience accepts tokens that name no audience. Tokens for other audiences are still refused.
	AllowNoAudience bool

	// Scope lists the scopes that an access token must have. It may be empty.
	Scope []string

	// RequiredClaims are entries NAME=VALUE that must all hold, also at single sign-on. A claim that is a list
	// must contain the value. A malformed entry holds for no token.
	RequiredClaims []string

	ClockSkew    time.Duration // how far the issuer's clock may be off
	SubjectClaim string        // the claim with the user name. Empty: sub
	ScopeClaim   string        // the claim with the scopes. Empty: scope
	GroupsClaim  string        // the client's groups, with dots for nested claims. Empty: none

	// UserPrefix and GroupPrefix are put before the names that the issuer's tokens contain.
	UserPrefix, GroupPrefix string

	// UserTaken and GroupTaken return an error if a name, with its prefix, belongs to somebody outside this
	// issuer. Its token is then refused, or revoked. Any goroutine may call them. Nil allows all names.
	UserTaken, GroupTaken func(name string) error

	// Refresh is the interval of JWKS refreshes. A token with an unknown key triggers one earlier. The
	// default is an hour.
	Refresh time.Duration

	// SSO enables single sign-on at this issuer if it has a ClientID.
	SSO SSOOptions

	// Current, if it is not nil, is called at each validation, from any goroutine. Its result replaces
	// Audience, AllowNoAudience, Scope, RequiredClaims, ClockSkew, the names of claims, the prefixes,
	// UserTaken, GroupTaken, SSO.MaxSession and SSO.Unrestricted. With an empty Audience, no token that names
	// an audience is accepted.
	Current func() OAuthOptions

	// Transport, if it is not nil, carries the requests to the provider in place of the network.
	Transport http.RoundTripper

	Log zerolog.Logger

	pause time.Duration // minimum time between JWKS refreshes that clients trigger
}

// OAuth checks the tokens of all issuers. The listeners and the console of a node share one.
type OAuth struct {
	issuers []*tokenIssuer
	sso     []*SSO
}

// OpenOAuth starts loading the JWKS of each issuer, and refreshes them until Close. It fails if the issuer
// or the audience is missing, or if a file is unusable. It does not wait for any provider.
func OpenOAuth(issuers ...OAuthOptions) (*OAuth, error) {
	o := &OAuth{}
	for _, options := range issuers {
		issuer, err := openIssuer(options)
		if err != nil {
			o.Close()
			return nil, fmt.Errorf("issuer %s: %w", options.Issuer, err)
		}
		for _, other := range o.issuers {
			issuer.others, other.others = append(issuer.others, other), append(other.others, issuer)
		}
		o.issuers = append(o.issuers, issuer)
		if options.SSO.ClientID != "" {
			o.sso = append(o.sso, newSSO(issuer))
		}
	}
	return o, nil
}

// SSO returns the providers at which people can sign on to the console. A nil OAuth has none.
func (o *OAuth) SSO() []*SSO {
	if o == nil {
		return nil
	}
	return o.sso
}

// Problems returns a sentence for each issuer whose keys or endpoints cannot be read. A nil OAuth has none.
func (o *OAuth) Problems() []string {
	if o == nil {
		return nil
	}
	var problems []string
	for _, issuer := range o.issuers {
		if problem := issuer.problem(); problem != "" {
			problems = append(problems, problem)
		}
	}
	return problems
}

// Close stops the JWKS refreshes. Tokens are still validated with the cached keys.
func (o *OAuth) Close() {
	for _, issuer := range o.issuers {
		issuer.close()
	}
}

// Reload reads the JWKS of each issuer without waiting for its refresh interval. After an error, the earlier
// keys stay in use. The receiver may be nil.
func (o *OAuth) Reload(ctx context.Context) error {
	if o == nil {
		return nil
	}
	var failures []error
	for _, issuer := range o.issuers {
		if err := issuer.keys.await(ctx); err != nil {
			failures = append(failures, fmt.Errorf("JWKS of %s: %w", issuer.options.Issuer, err))
		}
	}
	return errors.Join(failures...)
}

// check validates an access token by the rules and the keys of the issuer that it names.
func (o *OAuth) check(token string, now time.Time) (tokenOwner, error) {
	parsed, err := parseToken(token)
	if err != nil {
		return tokenOwner{}, err
	}
	for _, issuer := range o.issuers {
		if issuer.options.Issuer == parsed.registered.Issuer {
			return issuer.checkAccessToken(parsed, now)
		}
	}
	claimed := parsed.registered
	return tokenOwner{user: claimed.Subject},
		invalid("a token of %s from another issuer, %s", quoted(claimed.Subject), quoted(claimed.Issuer))
}
