package broker

import (
	"errors"
	"fmt"
	"net"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// prepareAdminAccess decides which credentials the HTTP listener accepts.
func (a *Actor) prepareAdminAccess() error {
	settings, report, access := &a.options.Config, a.report, &a.adminAccess
	if settings.Bind.Metrics == config.Off {
		return nil
	}
	*access = admin.Access{
		Env: a.shared.Env, PublicMetrics: settings.Admin.PublicMetrics,
		Starting: report.isStarting,
	}
	// Where ACLs do not deny by default, every certificate of the CA would be that of an administrator, also
	// a scraper's. The operator has to ask for that.
	access.DeniesByDefault = settings.Access.ACLs && !settings.Access.OpenUnruled
	if rules := settings.Admin.TLS.Names; rules != "" || access.DeniesByDefault {
		names, err := certs.ParsePrincipalRules(rules)
		if err != nil {
			return fmt.Errorf("admin.tls.names: %w", err)
		}
		access.Certificate = names.Principal
	}
	if access.Logins = a.httpLogins(); access.Logins == nil {
		return nil
	}
	access.RequireLogin, access.RequireTLS = settings.Admin.RequireLogin, settings.Admin.RequireTLS
	if a.storage.Dir.ClusterID() != "" || settings.Access.FirstUser == "" {
		return nil
	}
	first, err := firstUser(&settings.Access)
	access.FirstUser = login.New(login.Options{
		Mechanisms: []string{login.Plain}, Queue: a.security.authQueue,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return first.Credentials[m], user == first.Name
		},
	})
	return err
}

// httpLogins returns the authenticator for the passwords and tokens of an HTTP listener, or nil while logins
// are off.
func (a *Actor) httpLogins() *login.Authenticator {
	settings := &a.options.Config
	if !settings.HasLogins() {
		return nil
	}
	mechanisms := []string{login.Plain}
	// An [oauth] table that nothing else uses must not make every holder of a token an administrator.
	if settings.NeedsTokenIssuers() || settings.Access.ACLs && !settings.Access.OpenUnruled {
		mechanisms = append(mechanisms, login.OAuthBearer)
	}
	return a.newAuthenticator(mechanisms)
}

// isStarting reports whether the node has yet to catch up with the metadata.
func (r *report) isStarting() bool { return errors.Is(r.Ready(), errStarting) }

// secureAdmin sets the options of the HTTP listener that concern access.
func (a *Actor) secureAdmin(options *admin.Options) {
	settings := &a.options.Config
	options.Access, options.Warnings = a.adminAccess, settings.AdminWarnings()
	options.BindHost, _, _ = net.SplitHostPort(settings.Bind.Metrics) // the configuration was validated
}
