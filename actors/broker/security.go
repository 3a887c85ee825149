package broker

import (
	"crypto/tls"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/certs"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/listener"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/internal/tlsfiles"
)

// security is what finds out who comes in. It is built once, before anybody does, and outlives listeners that
// are rebuilt.
type security struct {
	keepers []*certs.Monitor
	metrics *certs.Metrics
	oauth   *login.OAuth      // nil without a token issuer
	logins  *login.Queue      // where the logins of all listeners wait for processor time
	http    *tls.Config       // of the HTTP listener; nil: plain HTTP
	sockets *listener.Sockets // of clients, which all listeners count together
}

func newSecurity(registry prometheus.Registerer) *security {
	return &security{
		metrics: certs.NewMetrics(registry), logins: login.NewQueue(), sockets: new(listener.Sockets),
	}
}

// secure makes the doors ready for clients. Its errors are sentences for people.
func (a *Actor) secure() error {
	settings := &a.options.Config
	if err := a.openOAuth(); err != nil {
		return err
	}
	if t := &settings.Admin.TLS; t.Cert != "" && settings.Bind.Metrics != config.Off {
		keeper, err := a.keep(tlsfiles.Admin(settings))
		if err != nil {
			return fmt.Errorf("[admin.tls]: %w", err)
		}
		a.security.http = keeper.Server()
	}
	a.monitorCAFiles()
	for _, one := range a.doors {
		if err := a.lock(one); err != nil {
			return fmt.Errorf("listener %s: %w", one.settings.Name, err)
		}
	}
	return nil
}

// lock gives a door its certificate and its logins, as far as it has any.
func (a *Actor) lock(one *door) error {
	one.conn = conn.Door{Name: one.settings.Name}
	if one.settings.Encrypted() {
		t := &one.settings.TLS
		keeper, err := a.keep(tlsfiles.Listener(&one.settings))
		if err != nil {
			return err
		}
		one.conn.TLS = keeper.Server()
		if t.Clients != config.NoCertificates {
			names, err := certs.ParseNames(t.Names)
			if err != nil {
				return err
			}
			one.conn.Owner = names.Principal
		}
	}
	if len(one.settings.SASL) > 0 {
		one.conn.Logins = a.logins(one.settings.SASL)
	}
	return nil
}

// logins returns the book that checks who logs in by some mechanisms.
func (a *Actor) logins(mechanisms []string) *login.Book {
	return login.New(login.Options{
		Mechanisms: mechanisms,
		Find: func(user string, m users.Mechanism) (users.Credential, bool) {
			return a.current.Image().Users().Find(user, m)
		},
		Token:          a.token,
		OAuth:          a.security.oauth,
		Secret:         func() []byte { return a.current.Image().Secret() },
		Queue:          a.security.logins,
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

// close ends what follows files and addresses.
func (s *security) close() {
	if s == nil {
		return
	}
	for _, keeper := range s.keepers {
		keeper.Close()
	}
	if s.oauth != nil {
		s.oauth.Close()
	}
}

// firstUser returns the one that a new cluster begins with; without a name there is none.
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

// warnOfFirstUser says that the configuration names a first user whom the cluster does not have: one that was
// formed before gets none, and operators would look for the mistake in the password.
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

// listOf returns what stands between commas.
func listOf(text string) []string {
	var all []string
	for one := range strings.SplitSeq(text, ",") {
		if one = strings.TrimSpace(one); one != "" {
			all = append(all, one)
		}
	}
	return all
}
