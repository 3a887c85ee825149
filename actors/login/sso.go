package login

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/sync/semaphore"

	"github.com/chronik-go/chronik/internal/redact"
)

const (
	// maxSSORequests bounds the sign-ons that wait for one provider at a time. Further ones are refused as busy.
	maxSSORequests = 16

	// maxLogoutHintBytes bounds the ID token in the URL of a logout, since servers refuse long URLs. Without
	// the token, a provider asks the person to confirm the logout.
	maxLogoutHintBytes = 4 << 10
)

// SSOOptions describe the console as a client of an OpenID provider.
type SSOOptions struct {
	Name         string // identifies the provider on the login page and in URLs
	ClientID     string
	ClientSecret string        // is empty for a public client
	Scopes       []string      // are requested in addition to openid
	MaxSession   time.Duration // ends a session before its token expires; zero sets no limit

	// Unrestricted says that whoever signs on would be an administrator. Every sign-on is then refused.
	Unrestricted bool
}

// SSO signs people on at one OpenID provider, by the authorization code flow with PKCE (OpenID Connect Core,
// section 3.1, and RFC 7636). It keeps no state about them, and may be used from any goroutine.
type SSO struct {
	issuer   *tokenIssuer
	options  SSOOptions
	requests *semaphore.Weighted
}

// AuthRequest is what the caller keeps, in secret, while the browser is at the provider.
type AuthRequest struct {
	RedirectURL string
	Nonce       string
	Verifier    string // the code verifier of PKCE
}

// NewAuthRequest returns a request with fresh secrets, whose response is to arrive at redirectURL.
func NewAuthRequest(redirectURL string) AuthRequest {
	return AuthRequest{RedirectURL: redirectURL, Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier()}
}

// SignOn is a successful single sign-on.
type SignOn struct {
	Identity
	Validity Validity // reports a name of the user that has come to belong to somebody else
	// LogoutURL ends the session at the provider (RP-Initiated Logout 1.0). It is empty if that is not offered.
	LogoutURL string
}

func newSSO(issuer *tokenIssuer) *SSO {
	return &SSO{issuer: issuer, options: issuer.options.SSO, requests: semaphore.NewWeighted(maxSSORequests)}
}

// Name returns SSOOptions.Name.
func (s *SSO) Name() string { return s.options.Name }

// AuthURL returns the address at which the provider authenticates a person. The error is an *Error.
func (s *SSO) AuthURL(ctx context.Context, request AuthRequest, state string) (address string, err error) {
	err = s.withProvider(ctx, func(metadata *providerMetadata) error {
		challenge := oauth2.S256ChallengeOption(request.Verifier)
		address = s.config(metadata, request).AuthCodeURL(state, oidc.Nonce(request.Nonce), challenge)
		return nil
	})
	return address, err
}

// Finish redeems the code in the provider's response, whose state the caller has checked. After a logout at
// the provider, the browser returns to loggedOutURL. The error is an *Error.
func (s *SSO) Finish(
	ctx context.Context, request AuthRequest, response url.Values, loggedOutURL string,
) (result SignOn, err error) {
	err = s.withProvider(ctx, func(metadata *providerMetadata) error {
		rules := s.issuer.rules()
		if rules.options.SSO.Unrestricted {
			return errors.New("single sign-on needs access.acls or required_claims")
		}
		tokens, err := s.redeem(ctx, metadata, request, response)
		if err != nil {
			return err
		}
		idToken, _ := tokens.Extra("id_token").(string) // verifyIDToken refuses the empty token.
		verified, err := s.verifyIDToken(ctx, rules, idToken, request.Nonce)
		if err != nil {
			return err
		}
		owner, err := s.ownerOf(ctx, rules, verified, tokens.AccessToken, metadata.UserInfoURL)
		if err != nil {
			return err
		}
		if limit := rules.options.SSO.MaxSession; limit > 0 && time.Until(owner.until) > limit {
			owner.until = time.Now().Add(limit)
		}
		result = SignOn{
			Identity: *owner.identity(), Validity: owner.validity,
			LogoutURL: s.logoutURL(metadata, idToken, loggedOutURL),
		}
		return nil
	})
	return result, err
}

// withProvider runs work with the provider's metadata, within maxSSORequests. Any failure becomes an *Error.
func (s *SSO) withProvider(ctx context.Context, work func(*providerMetadata) error) error {
	if !s.requests.TryAcquire(1) {
		return busy("too many sign-ons wait for the provider")
	}
	defer s.requests.Release(1)
	metadata, err := s.issuer.discovery.cached(ctx, s.issuer.options.Refresh)
	switch {
	case err != nil:
		return busy(err.Error())
	case metadata.offersCodeFlow():
		err = work(metadata)
	default:
		err = errors.New("the provider names no authorization_endpoint or no token_endpoint")
	}
	if _, ready := errors.AsType[*Error](err); ready || err == nil {
		return err
	}
	return &Error{Answer: "Single sign-on failed", Cause: err.Error()}
}

func (s *SSO) config(metadata *providerMetadata, request AuthRequest) *oauth2.Config {
	// The library would try both ways to send the secret, but a provider may void a code at the first attempt.
	style := oauth2.AuthStyleInParams
	offersBasic := len(metadata.AuthMethods) == 0 || slices.Contains(metadata.AuthMethods, "client_secret_basic")
	if s.options.ClientSecret != "" && offersBasic {
		style = oauth2.AuthStyleInHeader
	}
	scopes := s.options.Scopes
	if !slices.Contains(scopes, oidc.ScopeOpenID) {
		scopes = append([]string{oidc.ScopeOpenID}, scopes...)
	}
	return &oauth2.Config{
		ClientID: s.options.ClientID, ClientSecret: s.options.ClientSecret,
		RedirectURL: request.RedirectURL, Scopes: scopes,
		Endpoint: oauth2.Endpoint{AuthURL: metadata.AuthURL, TokenURL: metadata.TokenURL, AuthStyle: style},
	}
}

// redeem exchanges the code of a response for tokens.
func (s *SSO) redeem(
	ctx context.Context, metadata *providerMetadata, request AuthRequest, response url.Values,
) (*oauth2.Token, error) {
	switch {
	case response.Has("iss") && response.Get("iss") != metadata.IssuerURL: // RFC 9207
		return nil, fmt.Errorf("a response from another issuer, %s", quoted(response.Get("iss")))
	case response.Has("error"):
		return nil, fmt.Errorf("the provider refused with %s: %s",
			quoted(response.Get("error")), quoted(response.Get("error_description")))
	case response.Get("code") == "":
		return nil, errors.New("a response without a code")
	}
	ctx, verifier := oidc.ClientContext(ctx, s.issuer.client), oauth2.VerifierOption(request.Verifier)
	tokens, err := s.config(metadata, request).Exchange(ctx, response.Get("code"), verifier)
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok { // Its text may echo the client secret.
		return nil, fmt.Errorf("the token endpoint answered with status %d and the error %s",
			refused.Response.StatusCode, quoted(refused.ErrorCode))
	}
	if err != nil {
		return nil, busy("the token endpoint: " + redact.Error(err).Error())
	}
	return tokens, nil
}

func (s *SSO) logoutURL(metadata *providerMetadata, idToken, loggedOutURL string) string {
	address := parseHTTPURL(metadata.EndSessionURL)
	if address == nil {
		return ""
	}
	query := address.Query()
	query.Set("client_id", s.options.ClientID)
	query.Set("post_logout_redirect_uri", loggedOutURL)
	if len(idToken) <= maxLogoutHintBytes {
		query.Set("id_token_hint", idToken)
	}
	address.RawQuery = query.Encode()
	return address.String()
}
