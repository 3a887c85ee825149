package broker

import (
	"crypto/tls"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/frontend/listener"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/registry/access"
)

// security holds the node's TLS and SASL state. It is created before any client connects, and survives
// restarts of the listeners. All listeners look credentials up in the same way, and share one limit of CPU.
type security struct {
	options *Options
	view    *clusterView
	now     func() time.Time

	certMonitors []*certs.Monitor
	endpoints    []tlsEndpoint
	metrics      *certs.Metrics
	oauth        *login.OAuth      // nil without a token issuer
	directory    *login.Directory  // nil without [ldap]
	kerberos     login.Kerberos    // nil without a keytab
	authQueue    *login.Queue      // limits the CPU time of authentication on all listeners
	http         *tls.Config       // of the HTTP listener; nil: plain HTTP
	peer         *tls.Config       // of the links between nodes; nil: they are not encrypted
	sockets      *listener.Sockets // counts the connections of all listeners

	issuerProblems  func() []string // nil without a token issuer
	listenerUsers   login.ListenerUsers
	apiKey          atomic.Pointer[string] // admin.api_key; nil until the first reload
	adminAccess     admin.Access
	consoleRegistry console.Registry
}

func newSecurity(options *Options, view *clusterView, now func() time.Time, b *budgets) *security {
	return &security{
		options: options, view: view, now: now, metrics: certs.NewMetrics(options.registry),
		authQueue: login.NewQueue(), sockets: listener.NewSockets(b.account),
	}
}

// secure sets up TLS and SASL for all listeners. Its errors are worded for operators.
func (s *security) secure(listeners []*kafkaListener) (err error) {
	settings := &s.options.Config
	for _, l := range settings.Listeners {
		passwords, _ := l.Passwords() // Complete has checked them.
		if err := s.listenerUsers.Add(l.Name, passwords); err != nil {
			return fmt.Errorf("listener %s: users: %w", l.Name, err)
		}
	}
	if err := s.openOAuth(); err != nil {
		return err
	}
	if s.kerberos, err = login.OpenKerberos(settings, s.kerberosNameTaken, s.options.Log); err != nil {
		return err
	}
	if t := &settings.Admin.TLS; t.Cert != "" && settings.Bind.Metrics != config.Off {
		if s.http, err = s.serverTLS(tlsfiles.Admin(settings)); err != nil {
			return fmt.Errorf("[admin.tls]: %w", err)
		}
	}
	if external := settings.Admin.Registry; external.URL != "" {
		if s.consoleRegistry, err = console.OpenExternalRegistry(external); err != nil {
			return err
		}
	}
	if err := s.openDirectory(); err != nil {
		return err
	}
	s.monitorCAFiles()
	for _, l := range listeners {
		if err := s.secureListener(l); err != nil {
			return fmt.Errorf("listener %s: %w", l.settings.Name, err)
		}
	}
	return nil
}

// secureListener loads the certificate and creates the SASL authenticator of a listener, if it has them.
func (s *security) secureListener(l *kafkaListener) (err error) {
	l.conn = conn.ListenerConfig{Name: l.settings.Name}
	if l.settings.Encrypted() {
		t := &l.settings.TLS
		if l.conn.TLS, err = s.serverTLS(tlsfiles.Listener(&l.settings)); err != nil {
			return err
		}
		if t.Clients != config.NoCertificates {
			names, err := certs.ParsePrincipalRules(t.Names)
			if err != nil {
				return err
			}
			l.conn.CertPrincipal = names.Principal
		}
	}
	if len(l.settings.SASL) > 0 {
		l.conn.Authenticator = s.newAuthenticator(l.settings.Name, l.settings.SASL)
	}
	return nil
}

// newAuthenticator returns a SASL authenticator for the given mechanisms. It looks credentials up in the
// latest metadata image, then among the users of a listener, and last in the LDAP directory.
func (s *security) newAuthenticator(listenerName string, mechanisms []string) *login.Authenticator {
	return login.New(login.Options{
		Mechanisms: mechanisms,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return s.listenerUsers.Find(s.view.current.Image().Users(), listenerName, user, m)
		},
		Token:  s.token,
		OAuth:  s.oauth,
		Secret: func() []byte { return s.view.current.Image().Secret() },
		Queue:  s.authQueue,

		Directory:      s.directory,
		Kerberos:       s.kerberos,
		Reauthenticate: s.maxSession,
	})
}

// maxSession returns the longest time for which a login counts, or 0 if that is unlimited.
func (s *security) maxSession() time.Duration {
	return max(s.view.policy.Config().Access.Reauthenticate, 0)
}

// token finds a delegation token that is valid now.
func (s *security) token(id string, m users.Mechanism) (login.Token, bool) {
	t, valid := s.view.current.Image().Tokens().Valid(id, s.options.Config.Access.TokenSecret, s.now())
	return login.Token{
		Owner: t.Owner, Groups: acl.NewGroups(t.Groups...), Credential: t.Credentials[m],
		Until: time.UnixMilli(t.Expires),
	}, valid
}

// close stops reloading certificates and JWKS.
func (s *security) close() {
	if s == nil {
		return
	}
	for _, reloader := range s.certMonitors {
		reloader.Close()
	}
	if s.kerberos != nil {
		s.kerberos.Close()
	}
	s.consoleRegistry.Close()
	s.directory.Close()
	if s.oauth != nil {
		s.oauth.Close()
	}
}

// firstUser returns the account of access.first_user, which is created at cluster bootstrap. Its name is
// empty if the setting is.
func firstUser(access *config.Access) (users.Account, error) {
	name, password := access.First()
	account := users.Account{Name: name, Credentials: map[users.Mechanism]users.Credential{}}
	if name == "" {
		return account, nil
	}
	for _, mechanism := range users.Mechanisms() {
		if err := (users.Key{User: name, Mechanism: mechanism}).Check(); err != nil {
			return account, fmt.Errorf("access.first_user: %w", err)
		}
		credential, err := login.NewCredential(password, mechanism)
		if err != nil {
			return account, fmt.Errorf("access.first_user: %w", err)
		}
		account.Credentials[mechanism] = credential
	}
	return account, nil
}

// warnOfFirstUser warns if access.first_user names a user that does not exist. The setting has no effect
// after cluster bootstrap, and operators would otherwise suspect the password.
func (s *security) warnOfFirstUser(c *kit.Context) {
	name, _ := s.options.Config.Access.First()
	for _, m := range users.Mechanisms() {
		if _, exists := s.view.current.Image().Users().Find(name, m); exists || name == "" {
			return
		}
	}
	c.Log().Warn().Str("user", name).Msg("there is no such user: access.first_user counts only when a cluster " +
		"is formed; an administrator can make it with user set. Without one, " + report.LockedOutAdvice)
}

// listOf splits a comma-separated list, and drops blanks and empty items.
func listOf(text string) []string {
	var all []string
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			all = append(all, item)
		}
	}
	return all
}

// serverTLS loads the certificate of a listener, and reloads it on every change until the node stops.
func (s *security) serverTLS(endpoint tlsfiles.Endpoint) (*tls.Config, error) {
	endpoint.Options.Log, endpoint.Options.Metrics = s.options.Log, s.metrics
	if !endpoint.Options.Peer {
		endpoint.Options.Disconnect = func() bool { return s.view.policy.Config().Access.DisconnectRevoked }
	}
	reloader, err := certs.Open(endpoint.Files, endpoint.Options)
	if err != nil {
		return nil, err
	}
	s.certMonitors = append(s.certMonitors, reloader.Monitor)
	s.endpoints = append(s.endpoints, tlsEndpoint{endpoint.Files, reloader})
	return reloader.Server(), nil
}

// monitorCAFiles watches the expiry of the CAs with which the node verifies servers. Whether an unusable file
// stops the node is decided by the part that needs the file.
func (s *security) monitorCAFiles() {
	for _, file := range tlsfiles.CAFiles(&s.options.Config) {
		options := certs.Options{Listener: file.Setting, Log: s.options.Log, Metrics: s.metrics}
		monitor, err := certs.MonitorCAs(file.Path, options)
		if err != nil {
			s.options.Log.Warn().Err(err).Str("setting", file.Setting).Msg("the expiry of a CA file is not watched")
			continue
		}
		s.certMonitors = append(s.certMonitors, monitor)
	}
}

// openOAuth begins to follow the keys of all token issuers, for the listeners, the admin routes and the
// console. Without an issuer, oauth stays nil.
func (s *security) openOAuth() error {
	settings, cluster := &s.options.Config, s.view.policy
	names := &tokenNames{own: settings, view: s.view, listenerUsers: &s.listenerUsers}
	var issuers []login.OAuthOptions
	for _, o := range settings.TokenIssuers() {
		options := s.issuerOptions(o)
		options.Current = func() login.OAuthOptions {
			state := cluster.State()
			issuer := state.Issuer(o.Issuer)
			current := s.issuerOptions(issuer)
			current.SSO.Unrestricted = state.Config.SignsOnEverybody(issuer)
			names.guard(&current)
			return current
		}
		issuers = append(issuers, options)
	}
	if len(issuers) == 0 {
		return nil
	}
	oauth, err := login.OpenOAuth(issuers...)
	s.issuerProblems = oauth.Problems
	if err != nil {
		if settings.NeedsTokenIssuers() {
			return fmt.Errorf("token %w", err)
		}
		s.options.Log.Warn().Err(err).Msg("[oauth] cannot be used, so all tokens are refused")
		s.issuerProblems = func() []string { return []string{"all tokens are refused: " + err.Error()} }
	}
	s.oauth = oauth
	return nil
}

func (s *security) issuerOptions(o config.OAuth) login.OAuthOptions {
	return login.OAuthOptions{
		Keys: o.JWKS, CA: o.CA, Issuer: o.Issuer, Refresh: o.Refresh, ClockSkew: o.ClockSkew,
		Audience: listOf(o.Audience), AllowNoAudience: o.AllowNoAudience, Scope: listOf(o.Scope),
		SubjectClaim: o.SubjectClaim, ScopeClaim: o.ScopeClaim, GroupsClaim: o.GroupsClaim,
		RequiredClaims: listOf(o.RequiredClaims), UserPrefix: o.UserPrefix, GroupPrefix: o.GroupPrefix,
		SSO: login.SSOOptions{
			Name: o.Name, ClientID: o.ClientID, ClientSecret: o.ClientSecret, MaxSession: s.maxSession(),
			Scopes: strings.Fields(strings.ReplaceAll(o.ClientScopes, ",", " ")),
		},
		Log: s.options.Log,
	}
}

// prepareAdminAccess decides which credentials the HTTP listener accepts. isNew says that the data directory
// belongs to no cluster yet, so that no image has the first user.
func (s *security) prepareAdminAccess(common admin.Access, inCluster, isNew bool) error {
	settings, access := &s.options.Config, &s.adminAccess
	if settings.Bind.Metrics == config.Off {
		return nil
	}
	names, err := certs.ParsePrincipalRules(settings.Admin.TLS.Names)
	if err != nil {
		return fmt.Errorf("admin.tls.names: %w", err)
	}
	logins := s.httpLogins()
	*access = common
	access.RotatedKey = &s.apiKey
	access.Update = func(access *admin.Access) {
		state := s.view.policy.State()
		current := &state.Config.Admin
		access.Closed, access.Unknown = state.Closed(policy.AdminPort), state.Unknown && inCluster
		// Where ACLs do not deny by default, every certificate of the CA would be that of an administrator, also
		// a scraper's. The operator has to ask for that.
		access.DeniesByDefault, access.PublicMetrics = deniesByDefault(&state.Config), current.PublicMetrics
		if current.TLS.Names != "" || access.DeniesByDefault {
			access.Certificate = names.Principal
		}
		if access.Logins = logins(state); access.Logins != nil {
			access.RequireLogin, access.RequireTLS = current.RequireLogin, current.RequireTLS
		}
	}
	if !isNew || settings.Access.FirstUser == "" {
		return nil
	}
	first, err := firstUser(&settings.Access)
	access.FirstUser = login.New(login.Options{
		Mechanisms: []string{login.Plain}, Queue: s.authQueue,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return first.Credentials[m], user == first.Name
		},
	})
	return err
}

// newRegistryAccess decides which credentials the schema registry accepts. It requires a login if any Kafka
// listener does, because a listener without one is usually bound to a private address.
func (s *security) newRegistryAccess(common admin.Access) (*access.Control, error) {
	settings := &s.options.Config
	names, err := certs.ParsePrincipalRules(settings.Registry.TLS.Names)
	if err != nil {
		return nil, fmt.Errorf("registry.tls.names: %w", err)
	}
	logins := s.httpLogins()
	common.Certificate = names.Principal
	common.Update = func(access *admin.Access) {
		state := s.view.policy.State()
		// A certificate is no login if a header names a proxy. Its holder must not become anonymous that way.
		needsCertificate := state.HasLogins() && state.Config.Registry.TLS.Clients == config.CertificatesRequired
		access.Logins, access.Closed = logins(state), state.Closed(policy.RegistryPort)
		access.RequireLogin = needsCertificate || state.RequiresLogin()
		access.RequireTLS = access.Logins != nil && state.Config.Admin.RequireTLS
	}
	return access.New(common), nil
}

func deniesByDefault(settings *config.Config) bool {
	return settings.Access.ACLs && !settings.Access.OpenUnruled
}

// httpLogins returns a function that chooses the authenticator for the passwords and tokens of an HTTP
// listener. Its result is nil while logins are off.
func (s *security) httpLogins() func(*policy.State) *login.Authenticator {
	passwords := s.newAuthenticator(login.AnyListener, []string{login.Plain})
	withTokens := s.newAuthenticator(login.AnyListener, []string{login.Plain, login.OAuthBearer})
	return func(state *policy.State) *login.Authenticator {
		switch {
		case !state.HasLogins():
			return nil
		case state.Config.NeedsTokenIssuers() || deniesByDefault(&state.Config):
			return withTokens
		}
		return passwords // An [oauth] table that nothing uses must not make every token an administrator's.
	}
}
