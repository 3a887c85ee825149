package oidcmock

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"
)

// ClientID and ClientSecret are those of the only client.
const (
	ClientID     = "console"
	ClientSecret = "hush-hush"
)

// Claims are the members of a JSON object. Where they change defaults, nil removes a member.
type Claims = map[string]any

// Provider is an http.RoundTripper that answers for one issuer.
type Provider struct {
	Issuer   string
	Metadata Claims      // is the discovery document, which a test may change before the first request
	Down     atomic.Bool // makes every request fail

	key      jose.JSONWebKey
	codes    sync.Map // from an authorization code to its grant
	userInfo sync.Map // from an Authorization header to Claims
}

// Person says what the provider tells about whoever signs on.
type Person struct {
	ID          Claims    // changes the claims of a valid ID token for the subject ann
	SignedBy    *Provider // signs the ID token in place of the provider
	AccessToken string    // is opaque if it is left empty
	UserInfo    Claims    // If it is nil, the UserInfo endpoint fails.
}

type grant struct {
	person  Person
	request url.Values
}

// New returns a provider whose key depends on the issuer. All providers give their key the same id.
func New(issuer string) *Provider {
	seed := sha256.Sum256([]byte(issuer))
	return &Provider{
		Issuer: issuer, key: jose.JSONWebKey{Key: ed25519.NewKeyFromSeed(seed[:]), KeyID: "1"},
		Metadata: Claims{
			"issuer": issuer, "jwks_uri": issuer + "/keys", "authorization_endpoint": issuer + "/authorize",
			"token_endpoint": issuer + "/token", "userinfo_endpoint": issuer + "/userinfo",
			"end_session_endpoint": issuer + "/logout",
		},
	}
}

// Token returns a token of ann for the audience kafka that lasts an hour, after applying the changes.
func (p *Provider) Token(changes ...Claims) string {
	now := time.Now().Unix()
	claims := Claims{"iss": p.Issuer, "sub": "ann", "aud": "kafka", "iat": now, "exp": now + 3600}
	for _, change := range changes {
		maps.Copy(claims, change)
	}
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	signer := must(jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: p.key}, nil))
	return must(jwt.Signed(signer).Claims(claims).Serialize())
}

// Authorize signs a person on at an authorization URL, and returns where the browser is sent back to.
func (p *Provider) Authorize(address string, person Person) *url.URL {
	request, code := must(url.Parse(address)).Query(), rand.Text()
	p.codes.Store(code, grant{person, request})
	callback := must(url.Parse(request.Get("redirect_uri")))
	callback.RawQuery = url.Values{"code": {code}, "state": {request.Get("state")}, "iss": {p.Issuer}}.Encode()
	return callback
}

// RoundTrip implements http.RoundTripper.
func (p *Provider) RoundTrip(r *http.Request) (*http.Response, error) {
	if p.Down.Load() {
		return nil, errors.New("connection refused")
	}
	var body Claims
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		body = p.Metadata
	case "/keys":
		body = Claims{"keys": []any{p.key.Public()}}
	case "/token":
		body = p.redeem(r)
	case "/userinfo":
		stored, _ := p.userInfo.Load(r.Header.Get("Authorization"))
		body, _ = stored.(Claims)
	}
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	if body == nil {
		w.WriteHeader(http.StatusBadRequest)
		body = Claims{"error": "invalid_grant", "error_description": "the secret is " + ClientSecret}
	}
	must(w.Write(must(json.Marshal(body))))
	return w.Result(), nil
}

// redeem returns the tokens for a code once, and nil if anything about the request is wrong.
func (p *Provider) redeem(r *http.Request) Claims {
	stored, _ := p.codes.LoadAndDelete(r.PostFormValue("code"))
	g, known := stored.(grant)
	id, secret, _ := r.BasicAuth()
	if p.Metadata["token_endpoint_auth_methods_supported"] != nil {
		id, secret = r.PostFormValue("client_id"), r.PostFormValue("client_secret")
	}
	switch {
	case !known, id != ClientID, secret != ClientSecret,
		g.request.Get("redirect_uri") != r.PostFormValue("redirect_uri"),
		g.request.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.PostFormValue("code_verifier")):
		return nil
	}
	access, signer := cmp.Or(g.person.AccessToken, rand.Text()), cmp.Or(g.person.SignedBy, p)
	p.userInfo.Store("Bearer "+access, g.person.UserInfo)
	defaults := Claims{"iss": p.Issuer, "aud": ClientID, "nonce": g.request.Get("nonce")}
	return Claims{"access_token": access, "id_token": signer.Token(defaults, g.person.ID)}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
