package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// tokenIssuer is one trusted issuer. It shares no keys with the others, so its outage does not affect them.
type tokenIssuer struct {
	options     OAuthOptions
	client      *http.Client
	discovery   *discovery // nil if the keys are configured and there is no single sign-on
	stopRetries func()     // of the discovery; nil without one
	keys        *jwksCache
	remote      bool           // Reading the keys needs the network.
	others      []*tokenIssuer // Their prefixes are reserved.
}

func openIssuer(o OAuthOptions) (*tokenIssuer, error) {
	o.Log = o.Log.With().Str("issuer", o.Issuer).Logger()
	i, err := loadIssuer(o)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(strings.ToLower(cmp.Or(o.Keys, o.Issuer)), "http:") {
		o.Log.Warn().Msg("the JWKS is fetched without TLS: whoever can alter it in transit can forge tokens")
	}
	if i.remote {
		i.keys.start(0)
	} else {
		i.keys.start(i.keys.refresh)
	}
	if i.discovery != nil {
		i.stopRetries = i.discovery.startRetries()
	}
	return i, nil
}

func (i *tokenIssuer) close() {
	i.keys.close()
	if i.stopRetries != nil {
		i.stopRetries()
	}
}

// loadIssuer checks the options and reads the files that they name. It starts no goroutine.
func loadIssuer(o OAuthOptions) (_ *tokenIssuer, err error) {
	if err := o.complete(); err != nil {
		return nil, err
	}
	i := &tokenIssuer{options: o, remote: true}
	discovers := o.Keys == "" || o.SSO.ClientID != ""
	if discovers || isHTTP(o.Keys) {
		if i.client, err = newClient(o.CA); err != nil {
			return nil, fmt.Errorf("ca: %w", err)
		}
		if o.Transport != nil {
			i.client.Transport = o.Transport
		}
	}
	if discovers {
		if i.discovery, err = newDiscovery(o.Issuer, i.client); err != nil {
			return nil, err
		}
	}
	read := i.discoverKeys
	if o.Keys != "" {
		if read, i.remote, err = sourceOf(o.Keys, i.client); err != nil {
			return nil, err
		}
	}
	i.keys = newJWKSCache(read, o)
	if i.remote {
		return i, nil
	}
	i.keys.refresh = min(o.Refresh, fileRefresh)
	return i, i.keys.renew(context.Background())
}

// complete fills in the defaults, and refuses options with which the wrong tokens would be accepted.
func (o *OAuthOptions) complete() error {
	switch {
	case o.Issuer == "":
		return errors.New("OAUTHBEARER needs the issuer of its tokens: without it, anybody's would do")
	case len(o.Audience) == 0 && !o.AllowNoAudience && o.SSO.ClientID == "" && o.Current == nil:
		return errors.New("OAUTHBEARER needs an audience: without it, tokens for other services would do")
	case o.ClockSkew < 0:
		return errors.New("the clock skew of OAUTHBEARER cannot be negative")
	}
	o.Refresh, o.pause = cmp.Or(max(o.Refresh, 0), time.Hour), cmp.Or(o.pause, keysPause)
	return nil
}

// discoverKeys fetches the provider's metadata anew, since the JWKS may have moved, and then the JWKS.
func (i *tokenIssuer) discoverKeys(ctx context.Context) (keySet, error) {
	metadata, err := i.discovery.fetch(ctx)
	if err != nil {
		return keySet{}, err
	}
	return fetchKeys(ctx, i.client, metadata.JWKSURL)
}

// problem returns a sentence for the status, or "" if the newest requests to the provider have succeeded.
func (i *tokenIssuer) problem() string {
	name := i.options.Issuer
	if err := i.keys.failure(); err != nil {
		if len(i.keys.newest().usable) == 0 {
			return fmt.Sprintf("token issuer %s has no usable keys, so its tokens are refused: %v", name, err)
		}
		return fmt.Sprintf("the keys of token issuer %s cannot be refreshed, so older ones are used: %v", name, err)
	}
	if i.discovery != nil {
		if err := i.discovery.last.Load().err; err != nil {
			return fmt.Sprintf("the endpoints of token issuer %s cannot be read: %v", name, err)
		}
	}
	return ""
}
