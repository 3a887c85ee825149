package login

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/chronik-go/chronik/internal/backoff"
)

// providerMetadata is the document of OpenID Connect Discovery 1.0, section 3.
type providerMetadata struct {
	oidc.ProviderConfig
	EndSessionURL string   `json:"end_session_endpoint"`
	AuthMethods   []string `json:"token_endpoint_auth_methods_supported"`
}

// discovery caches the metadata of a provider. It does not use oidc.NewProvider, which reads responses of any
// size and quotes them in its errors.
type discovery struct {
	issuer string
	client *http.Client
	last   atomic.Pointer[discoveryResult] // never nil
}

// discoveryResult is the immutable outcome of one attempt.
type discoveryResult struct {
	metadata *providerMetadata // After a failure it is that of the last success, if there was one.
	err      error
	at       time.Time
}

func newDiscovery(issuer string, client *http.Client) (*discovery, error) {
	if parseHTTPURL(issuer) == nil {
		return nil, errors.New("discovery needs an issuer that is an http or https URL")
	}
	d := &discovery{issuer: issuer, client: client}
	d.last.Store(&discoveryResult{})
	return d, nil
}

// cached returns the metadata, and fetches it first if it is older than maxAge. After a failure the provider
// is left alone for keysPause.
func (d *discovery) cached(ctx context.Context, maxAge time.Duration) (*providerMetadata, error) {
	last := d.last.Load()
	if last.err != nil {
		maxAge = keysPause
	}
	if time.Since(last.at) < maxAge {
		return last.best()
	}
	return d.fetch(ctx)
}

// fetch asks the provider for its metadata. If that fails, it returns the older metadata if there is any.
func (d *discovery) fetch(ctx context.Context) (*providerMetadata, error) {
	metadata, err := d.read(ctx)
	result := &discoveryResult{metadata: metadata, at: time.Now()}
	if err != nil {
		result.metadata, result.err = d.last.Load().metadata, fmt.Errorf("discovery: %w", err)
	}
	if ctx.Err() == nil { // A caller that gives up says nothing about the provider.
		d.last.Store(result)
	}
	return result.best()
}

// startRetries repeats a failed fetch until stop is called. The failure is a problem in the status, and would
// otherwise stay there until the next sign-on.
func (d *discovery) startRetries() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for backoff.Sleep(ctx, keysBackoff.Max) == nil {
			if d.last.Load().err != nil {
				_, _ = d.fetch(ctx) // It stores the outcome.
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (r *discoveryResult) best() (*providerMetadata, error) {
	if r.metadata != nil {
		return r.metadata, nil
	}
	return nil, r.err
}

func (d *discovery) read(ctx context.Context) (*providerMetadata, error) {
	address := strings.TrimSuffix(d.issuer, "/") + "/.well-known/openid-configuration"
	data, err := fetchJSON(ctx, d.client, address, "")
	if err != nil {
		return nil, err
	}
	m := new(providerMetadata)
	switch {
	case json.Unmarshal(data, m) != nil:
		return nil, fmt.Errorf("%s is not the JSON of an OpenID provider", address)
	case m.IssuerURL != d.issuer:
		return nil, fmt.Errorf("the provider calls itself %s; the issuer must match exactly", quoted(m.IssuerURL))
	case m.JWKSURL == "":
		return nil, errors.New("the provider names no jwks_uri")
	}
	return m, m.checkEndpoints()
}

// checkEndpoints refuses endpoints that are no web addresses, or that lack TLS although the issuer has it.
func (m *providerMetadata) checkEndpoints() error {
	needsTLS := parseHTTPURL(m.IssuerURL).Scheme == "https"
	for _, endpoint := range []struct{ name, address string }{
		{"jwks_uri", m.JWKSURL}, {"token_endpoint", m.TokenURL}, {"userinfo_endpoint", m.UserInfoURL},
		{"end_session_endpoint", m.EndSessionURL},
	} {
		switch address := parseHTTPURL(endpoint.address); {
		case endpoint.address == "":
		case address == nil:
			return fmt.Errorf("the provider's %s is no http or https URL", endpoint.name)
		case needsTLS && address.Scheme != "https":
			return fmt.Errorf("the provider's %s has no TLS, although the issuer has", endpoint.name)
		}
	}
	return nil
}

// offersCodeFlow reports whether browsers can sign on. Issuers of workload tokens, such as Kubernetes, have
// no authorization endpoint, or a URN in its place.
func (m *providerMetadata) offersCodeFlow() bool {
	return parseHTTPURL(m.AuthURL) != nil && m.TokenURL != ""
}
