package broker

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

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
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/internal/capacity"
)

// security holds the node's TLS and SASL state. It is created before any client connects, and survives
// restarts of the listeners.
type security struct {
	certMonitors []*certs.Monitor
	metrics      *certs.Metrics
	oauth        *login.OAuth      // nil without a token issuer
	authQueue    *login.Queue      // limits the CPU time of authentication on all listeners
	http         *tls.Config       // of the HTTP listener; nil: plain HTTP
	peer         *tls.Config       // of the links between nodes; nil: they are not encrypted
	sockets      *listener.Sockets // counts the connections of all listeners

	listenerUsers   login.ListenerUsers
	adminAccess     admin.Access
	consoleRegistry console.Registry
}

func newSecurity(registry prometheus.Registerer, account *capacity.Account) *security {
	return &security{
		metrics: certs.NewMetrics(registry), authQueue: login.NewQueue(), sockets: listener.NewSockets(account),
	}
}

// secure sets up TLS and SASL for all listeners. Its errors are worded for operators.
func (r *resources) secure() error {
	settings := &r.options.Config
	for _, l := range settings.Listeners {
		passwords, _ := l.Passwords() // Complete has checked them.
		if err := r.security.listenerUsers.Add(l.Name, passwords); err != nil {
			return fmt.Errorf("listener %s: users: %w", l.Name, err)
		}
	}
	if err := r.openOAuth(); err != nil {
		return err
	}
	if t := &settings.Admin.TLS; t.Cert != "" && settings.Bind.Metrics != config.Off {
		reloader, err := r.watchCertificate(tlsfiles.Admin(settings))
		if err != nil {
			return fmt.Errorf("[admin.tls]: %w", err)
		}
		r.security.http = reloader.Server()
	}
	if err := r.openConsoleRegistry(); err != nil {
		return err
	}
	r.monitorCAFiles()
	for _, l := range r.listeners {
		if err := r.secureListener(l); err != nil {
			return fmt.Errorf("listener %s: %w", l.settings.Name, err)
		}
	}
	return nil
}

// secureListener loads the certificate and creates the SASL authenticator of a listener, if it has them.
func (r *resources) secureListener(l *kafkaListener) error {
	l.conn = conn.ListenerConfig{Name: l.settings.Name}
	if l.settings.Encrypted() {
		t := &l.settings.TLS
		reloader, err := r.watchCertificate(tlsfiles.Listener(&l.settings))
		if err != nil {
			return err
		}
		l.conn.TLS = reloader.Server()
		if t.Clients != config.NoCertificates {
			names, err := certs.ParsePrincipalRules(t.Names)
			if err != nil {
				return err
			}
			l.conn.CertPrincipal = names.Principal
		}
	}
	if len(l.settings.SASL) > 0 {
		l.conn.Authenticator = r.newAuthenticator(l.settings.Name, l.settings.SASL)
	}
	return nil
}

// newAuthenticator returns a SASL authenticator for the given mechanisms. It looks credentials up in the
// latest metadata image, and then among the users of a listener.
func (r *resources) newAuthenticator(listenerName string, mechanisms []string) *login.Authenticator {
	return login.New(login.Options{
		Mechanisms: mechanisms,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return r.security.listenerUsers.Find(r.current.Image().Users(), listenerName, user, m)
		},
		Token:  r.token,
		OAuth:  r.security.oauth,
		Secret: func() []byte { return r.current.Image().Secret() },
		Queue:  r.security.authQueue,

		CurrentReauthenticate: r.maxSession,
	})
}

// maxSession returns the longest time for which a login counts, or 0 if that is unlimited.
func (r *resources) maxSession() time.Duration {
	return max(r.policy.Config().Access.Reauthenticate, 0)
}

// token finds a delegation token that is valid now.
func (r *resources) token(id string, m users.Mechanism) (login.Token, bool) {
	t, valid := r.current.Image().Tokens().Valid(id, r.options.Config.Access.TokenSecret, r.system.Now())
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
	s.consoleRegistry.Close()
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
func (r *resources) warnOfFirstUser(c *kit.Context) {
	name, _ := r.options.Config.Access.First()
	for _, m := range users.Mechanisms() {
		if _, exists := r.current.Image().Users().Find(name, m); exists || name == "" {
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

// watchCertificate loads the certificate of a listener, and reloads it on every change until the node stops.
func (r *resources) watchCertificate(endpoint tlsfiles.Endpoint) (*certs.Reloader, error) {
	endpoint.Options.Log, endpoint.Options.Metrics = r.options.Log, r.security.metrics
	reloader, err := certs.Open(endpoint.Files, endpoint.Options)
	if err == nil {
		r.security.certMonitors = append(r.security.certMonitors, reloader.Monitor)
	}
	return reloader, err
}

// monitorCAFiles watches the expiry of the CAs with which the node verifies servers. Whether an unusable file
// stops the node is decided by the part that needs the file.
func (r *resources) monitorCAFiles() {
	for _, file := range tlsfiles.CAFiles(&r.options.Config) {
		options := certs.Options{Listener: file.Setting, Log: r.options.Log, Metrics: r.security.metrics}
		monitor, err := certs.MonitorCAs(file.Path, options)
		if err != nil {
			r.options.Log.Warn().Err(err).Str("setting", file.Setting).Msg("the expiry of a CA file is not watched")
			continue
		}
		r.security.certMonitors = append(r.security.certMonitors, monitor)
	}
}

// openOAuth begins to follow the keys of all token issuers, for the listeners, the admin routes and the
// console. Without an issuer, r.security.oauth stays nil.
func (r *resources) openOAuth() error {
	settings := &r.options.Config
	var issuers []login.OAuthOptions
	for _, o := range settings.TokenIssuers() {
		options := r.issuerOptions(o)
		options.Current = func() login.OAuthOptions { return r.issuerOptions(r.policy.State().Issuer(o.Issuer)) }
		issuers = append(issuers, options)
	}
	if len(issuers) == 0 {
		return nil
	}
	oauth, err := login.OpenOAuth(issuers...)
	problems := oauth.Problems
	if err != nil {
		if settings.NeedsTokenIssuers() {
			return fmt.Errorf("token %w", err)
		}
		r.options.Log.Warn().Err(err).Msg("[oauth] cannot be used, so all tokens are refused")
		problems = func() []string { return []string{"all tokens are refused: " + err.Error()} }
	}
	r.security.oauth = oauth
	r.report.IssuerProblems = problems
	return nil
}

func (r *resources) issuerOptions(o config.OAuth) login.OAuthOptions {
	return login.OAuthOptions{
		Keys: o.JWKS, CA: o.CA, Issuer: o.Issuer, Refresh: o.Refresh, ClockSkew: o.ClockSkew,
		Audience: listOf(o.Audience), AllowNoAudience: o.AllowNoAudience, Scope: listOf(o.Scope),
		SubjectClaim: o.SubjectClaim, ScopeClaim: o.ScopeClaim, GroupsClaim: o.GroupsClaim,
		RequiredClaims: listOf(o.RequiredClaims), UserPrefix: o.UserPrefix, GroupPrefix: o.GroupPrefix,
		SSO: login.SSOOptions{
			Name: o.Name, ClientID: o.ClientID, ClientSecret: o.ClientSecret, MaxSession: r.maxSession(),
			Scopes: strings.Fields(strings.ReplaceAll(o.ClientScopes, ",", " ")),
		},
		Log: r.options.Log,
	}
}
