package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/go-jose/go-jose/v4/jwt"
)

// VerifySignature implements oidc.KeySet, so that ID tokens are verified with the same keys as access tokens.
func (k *jwksCache) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	signed, err := jwt.ParseSigned(token, algorithms)
	if err != nil {
		return nil, err
	}
	var payload json.RawMessage
	err = retryWithNewKeys(ctx, func() error { return k.verify(signed, &payload) })
	if refusal, ok := errors.AsType[*Error](err); ok { // The verifier keeps only the text of an error.
		return nil, errors.New(refusal.Cause)
	}
	return payload, err
}

// verifyIDToken validates an ID token as OpenID Connect Core, section 3.1.3.7, requires.
func (s *SSO) verifyIDToken(
	ctx context.Context, rules *tokenRules, token, nonce string,
) (*parsedToken, error) {
	switch {
	case token == "":
		return nil, errors.New("the provider sent no ID token")
	case len(token) > maxBearerBytes:
		return nil, errors.New("an ID token that is too long")
	}
	parsed, err := parseToken(token)
	if err != nil {
		return nil, err
	}
	// The library has no setting for the clock skew, so the times are checked as those of access tokens are.
	if err := rules.checkTimes(parsed.registered, time.Now()); err != nil {
		return nil, fmt.Errorf("an ID token %w", err)
	}
	config := &oidc.Config{ClientID: s.options.ClientID, SkipExpiryCheck: true}
	for _, algorithm := range algorithms {
		config.SupportedSigningAlgs = append(config.SupportedSigningAlgs, string(algorithm))
	}
	verified, err := oidc.NewVerifier(s.issuer.options.Issuer, s.issuer.keys, config).Verify(ctx, token)
	switch {
	case err != nil:
		return nil, err
	case verified.Nonce != nonce:
		return nil, errors.New("an ID token whose nonce is not that of this sign-on")
	case verified.Subject == "":
		return nil, errors.New("an ID token without a subject")
	}
	if party, err := textClaim(parsed.claims["azp"]); err == nil && party != s.options.ClientID {
		return nil, fmt.Errorf("an ID token for another client, %s", quoted(party))
	}
	return parsed, nil
}

// ownerOf returns the user of a verified ID token. Providers leave claims out of ID tokens that Kafka clients
// get in their access tokens. So that a person has the same rights in both places, a missing claim is taken
// from the access token, and then from the UserInfo endpoint.
func (s *SSO) ownerOf(
	ctx context.Context, rules *tokenRules, id *parsedToken, accessToken, userInfoURL string,
) (tokenOwner, error) {
	sources := claimSources{id.claims}
	if rules.lacksClaims(sources) {
		sources = append(sources, s.accessTokenClaims(accessToken, id))
	}
	if rules.lacksClaims(sources) && userInfoURL != "" {
		claims, err := s.userInfo(ctx, userInfoURL, accessToken, id)
		if err != nil {
			return tokenOwner{}, err
		}
		sources = append(sources, claims)
	}
	return rules.admit(sources, rules.expiry(id.registered, time.Now()))
}

// accessTokenClaims returns nil unless the issuer has signed the access token for the ID token's subject.
// That is no error, since access tokens may be opaque.
func (s *SSO) accessTokenClaims(token string, id *parsedToken) claimSet {
	parsed, err := parseToken(token)
	if err != nil || s.issuer.keys.verify(parsed.signed) != nil {
		return nil
	}
	if parsed.registered.Issuer != id.registered.Issuer || parsed.registered.Subject != id.registered.Subject {
		return nil
	}
	return parsed.claims
}

// userInfo fetches the claims about the ID token's subject (OpenID Connect Core, section 5.3).
func (s *SSO) userInfo(ctx context.Context, address, accessToken string, id *parsedToken) (claimSet, error) {
	data, err := fetchJSON(ctx, s.issuer.client, address, accessToken)
	if err != nil {
		return nil, busy("the ID token lacks a claim that is needed, and UserInfo failed: " + err.Error())
	}
	var claims claimSet
	if json.Unmarshal(data, &claims) != nil {
		return nil, errors.New("the UserInfo response is no JSON object")
	}
	if subject, err := textClaim(claims["sub"]); err != nil || subject != id.registered.Subject {
		return nil, errors.New("the UserInfo response is about another subject than the ID token")
	}
	return claims, nil
}
