package broker

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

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
)

// security holds the node's TLS and SASL state. It is created before any client connects, and survives
// restarts of the listeners.
type security struct {
	certMonitors []*certs.Monitor
	metrics      *certs.Metrics
	oauth        *login.OAuth      // nil without a token issuer
	authQueue    *login.Queue      // limits the CPU time of authentication on all listeners
	http         *tls.Config       // of the HTTP listener; nil: plain HTTP
	sockets      *listener.Sockets // counts the connections of all listeners

	consoleRegistry console.Registry
}

func newSecurity(registry prometheus.Registerer) *security {
	return &security{
		metrics: certs.NewMetrics(registry), authQueue: login.NewQueue(), sockets: new(listener.Sockets),
	}
}

// secure sets up TLS and SASL for all listeners. Its errors are worded for operators.
func (a *Actor) secure() error {
	settings := &a.options.Config
	if err := a.openOAuth(); err != nil {
		return err
	}
	if t := &settings.Admin.TLS; t.Cert != "" && settings.Bind.Metrics != config.Off {
		reloader, err := a.watchCertificate(tlsfiles.Admin(settings))
		if err != nil {
			return fmt.Errorf("[admin.tls]: %w", err)
		}
		a.security.http = reloader.Server()
	}
	if err := a.openConsoleRegistry(); err != nil {
		return err
	}
	a.monitorCAFiles()
	for _, one := range a.listeners {
		if err := a.secureListener(one); err != nil {
			return fmt.Errorf("listener %s: %w", one.settings.Name, err)
		}
	}
	return nil
}

// secureListener loads the certificate and creates the SASL authenticator of a listener, if it has them.
func (a *Actor) secureListener(one *kafkaListener) error {
	one.conn = conn.ListenerConfig{Name: one.settings.Name}
	if one.settings.Encrypted() {
		t := &one.settings.TLS
		reloader, err := a.watchCertificate(tlsfiles.Listener(&one.settings))
		if err != nil {
			return err
		}
		one.conn.TLS = reloader.Server()
		if t.Clients != config.NoCertificates {
			names, err := certs.ParsePrincipalRules(t.Names)
			if err != nil {
				return err
			}
			one.conn.CertPrincipal = names.Principal
		}
	}
	if len(one.settings.SASL) > 0 {
		one.conn.Authenticator = a.newAuthenticator(one.settings.SASL)
	}
	return nil
}

// newAuthenticator returns a SASL authenticator for the given mechanisms. It looks credentials up in the
// latest metadata image.
func (a *Actor) newAuthenticator(mechanisms []string) *login.Authenticator {
	return login.New(login.Options{
		Mechanisms: mechanisms,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return a.current.Image().Users().Find(user, m)
		},
		Token:          a.token,
		OAuth:          a.security.oauth,
		Secret:         func() []byte { return a.current.Image().Secret() },
		Queue:          a.security.authQueue,
		Reauthenticate: max(a.options.Config.Access.Reauthenticate, 0), // unlimited is negative
	})
}

// token finds a delegation token that is valid now.
func (a *Actor) token(id string, m users.Mechanism) (login.Token, bool) {
	t, valid := a.current.Image().Tokens().Valid(id, a.options.Config.Access.TokenSecret, a.system.Now())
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
func (a *Actor) warnOfFirstUser(c *kit.Context) {
	name, _ := a.options.Config.Access.First()
	for _, m := range users.Mechanisms() {
		if _, exists := a.current.Image().Users().Find(name, m); exists || name == "" {
			return
		}
	}
	c.Log().Warn().Str("user", name).Msg("there is no such user: access.first_user counts only when a cluster " +
		"is formed; an administrator can make it with user set. Without one, " + lockedOutAdvice)
}

const (
	lockedOutAdvice = "restart one node with a listener without sasl on 127.0.0.1 and, if access.acls is on, " +
		"with User:ANONYMOUS in access.super_users, and make a user there; see Locked out in docs/access.md"
	lockedOutWarning = "no Kafka client can log in: every listener needs a password, and the cluster has no " +
		"user. To get in, " + lockedOutAdvice
)

// lockedOut reports whether the listeners of this node need passwords while the cluster has none.
func (r *report) lockedOut() bool { return r.needsPasswords && r.current.Image().Users().Len() == 0 }

// listOf splits a comma-separated list, and drops blanks and empty items.
func listOf(text string) []string {
	var all []string
	for one := range strings.SplitSeq(text, ",") {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all
}
