package broker

import (
	"fmt"
	"slices"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/registry/access"
)

// newRegistryAccess decides which credentials the schema registry accepts. It requires a login if any Kafka
// listener does, because a listener without one is usually bound to a private address.
func (a *Actor) newRegistryAccess() (*access.Control, error) {
	settings := &a.options.Config
	names, err := certs.ParsePrincipalRules(settings.Registry.TLS.Names)
	if err != nil {
		return nil, fmt.Errorf("registry.tls.names: %w", err)
	}
	// A certificate is no login if a header names a proxy. Its holder must not become anonymous that way.
	needsCertificate := settings.HasLogins() && settings.Registry.TLS.Clients == config.CertificatesRequired
	return access.New(admin.Access{
		Env: a.shared.Env, Starting: a.report.isStarting, Logins: a.httpLogins(), Certificate: names.Principal,
		RequireLogin: needsCertificate || slices.ContainsFunc(settings.Listeners, func(l config.Listener) bool {
			return l.RequiresAuth()
		}),
	}), nil
}
