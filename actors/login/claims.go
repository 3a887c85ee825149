package login

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// badToken says why a token is refused.
type badToken struct {
	status string // the error code for the client (RFC 7628, section 3.2.2)
	scope  string // the required scope
	cause  string // for the log
}

func (b *badToken) Error() string { return b.cause }

func invalid(format string, details ...any) error {
	return &badToken{status: "invalid_token", cause: fmt.Sprintf(format, details...)}
}

// claimSet is a JSON object of claims whose values are not decoded yet.
type claimSet map[string]json.RawMessage

// parsedToken is a JSON Web Token whose signature has not been verified by parsing it.
type parsedToken struct {
	signed     *jwt.JSONWebToken
	registered jwt.Claims
	claims     claimSet
}

func parseToken(token string) (*parsedToken, error) {
	signed, err := jwt.ParseSigned(token, algorithms)
	if err != nil {
		if wrong, ok := errors.AsType[*jose.ErrUnexpectedSignatureAlgorithm](err); ok {
			return nil, invalid("a token signed with %s", quoted(string(wrong.Got)))
		}
		return nil, invalid("this is no signed JSON Web Token")
	}
	parsed := &parsedToken{signed: signed}
	if err := signed.UnsafeClaimsWithoutVerification(&parsed.registered, &parsed.claims); err != nil {
		return nil, invalid("a token with broken claims")
	}
	return parsed, nil
}

// checkAccessToken returns the owner of a token. With an error, the result still has the name that the token
// claims. Audience and times come before the signature, so that only a token that is otherwise valid can
// cause the keys to be fetched.
func (i *tokenIssuer) checkAccessToken(token *parsedToken, now time.Time) (owner tokenOwner, err error) {
	r := i.rules()
	if owner, err = r.ownerOf(token.claims); err != nil {
		return owner, err
	}
	err = cmp.Or(r.checkAudience(token.registered.Audience), r.checkTimes(token.registered, now))
	if err != nil {
		return owner, invalid("a token of %s %v", quoted(owner.user), err)
	}
	if err := i.keys.verify(token.signed); err != nil {
		return owner, err
	}
	if err := r.checkScope(token.claims[r.options.ScopeClaim], owner.user); err != nil {
		return owner, err
	}
	return r.admit(claimSources{token.claims}, r.expiry(token.registered, now))
}

// expiry returns when the session ends for a token that has passed checkTimes.
func (r *tokenRules) expiry(claims jwt.Claims, now time.Time) time.Time {
	until := claims.Expiry.Time()
	if now.Before(until) {
		return until
	}
	return until.Add(r.options.ClockSkew) // The issuer's clock may be behind.
}

func (r *tokenRules) checkAudience(audience jwt.Audience) error {
	switch {
	case len(audience) == 0 && !r.options.AllowNoAudience:
		return errors.New("without an audience, which only allow_no_audience permits")
	case len(audience) > 0 && !slices.ContainsFunc(r.options.Audience, audience.Contains):
		return fmt.Errorf("for another audience, %s", quoted(strings.Join(audience, ",")))
	}
	return nil
}

func (r *tokenRules) checkTimes(claims jwt.Claims, now time.Time) error {
	switch {
	case claims.Expiry == nil:
		return errors.New("without an end")
	case claims.IssuedAt == nil:
		return errors.New("that does not say when it was issued")
	}
	err := claims.ValidateWithLeeway(jwt.Expected{Time: now}, r.options.ClockSkew)
	switch {
	case errors.Is(err, jwt.ErrExpired):
		return fmt.Errorf("that ended at %s", claims.Expiry.Time().UTC().Format(time.RFC3339))
	case errors.Is(err, jwt.ErrNotValidYet):
		return fmt.Errorf("that begins at %s", claims.NotBefore.Time().UTC().Format(time.RFC3339))
	case errors.Is(err, jwt.ErrIssuedInTheFuture):
		return fmt.Errorf("issued in the future, at %s", claims.IssuedAt.Time().UTC().Format(time.RFC3339))
	}
	return err
}

// checkScope rejects a token that lacks a required scope. The claim is a space-separated string (RFC 8693)
// or a list.
func (r *tokenRules) checkScope(claim json.RawMessage, subject string) error {
	var scopes []string
	var text string
	switch {
	case len(claim) == 0:
	case json.Unmarshal(claim, &text) == nil:
		scopes = strings.Fields(text)
	case json.Unmarshal(claim, &scopes) != nil:
		return invalid("a token of %s whose claim %s is no text", quoted(subject), r.options.ScopeClaim)
	}
	for _, needed := range r.options.Scope {
		if !slices.Contains(scopes, needed) {
			return &badToken{
				status: "insufficient_scope",
				scope:  strings.Join(r.options.Scope, " "),
				cause:  fmt.Sprintf("a token of %s without the scope %s", quoted(subject), quoted(needed)),
			}
		}
	}
	return nil
}

// textClaim returns the text of a claim, which must not be blank.
func textClaim(claim json.RawMessage) (string, error) {
	if len(claim) == 0 {
		return "", errors.New("is missing")
	}
	var text string
	if err := json.Unmarshal(claim, &text); err != nil {
		return "", errors.New("is no text")
	}
	if text = strings.TrimSpace(text); text == "" {
		return "", errors.New("is empty")
	}
	return text, nil
}
