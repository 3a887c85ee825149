package broker

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/login/certs"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
)

// Reloader gives a running node those parts of a changed configuration that need no restart. Options.OnOpen
// receives it. One goroutine at a time may use it. An actor must not, since it waits for files and issuers.
type Reloader struct {
	security *security
	inForce  config.Config // Options.Config as Start got it, with the changes that have been applied since
}

// Reloaded is the result of Reloader.Reload. It names settings by their keys, and has none of their values.
type Reloaded struct {
	Applied      []string // the changed settings that are in force now
	NeedsRestart []string // the changed settings that are not
	Certificates []string // the listeners whose TLS files were read, and are in use
	Errors       []error  // why files cannot be used; their earlier content stays in use
}

// tlsEndpoint is a port whose TLS files the node follows.
type tlsEndpoint struct {
	files    certs.Files
	reloader *certs.Reloader
}

// Reload reads the certificates, revocation lists, keytab and JWKS again. From next, it takes the passwords
// of key stores, a changed admin.api_key or ldap.bind_password, and changed passwords of the users of
// listeners. With nil, it only reads the files. ctx bounds the wait for token issuers.
func (r *Reloader) Reload(ctx context.Context, next *config.Config) Reloaded {
	var result Reloaded
	if next != nil {
		r.applySettings(next, &result)
		r.applyListeners(next.Listeners, &result)
	}
	r.reloadCertificates(&result)
	if kerberos := r.security.kerberos; kerberos != nil {
		if err := kerberos.Reload(); err != nil {
			result.Errors = append(result.Errors, err)
		}
	}
	if err := r.security.oauth.Reload(ctx); err != nil {
		result.Errors = append(result.Errors, err)
	}
	if err := r.security.directory.Reload(r.inForce.LDAP); err != nil {
		result.Errors = append(result.Errors, err)
	}
	return result
}

// reloadableSecrets returns the fields of the secrets that can change while the node runs, by their keys.
func reloadableSecrets(c *config.Config) map[string]*string {
	peers, admin, registry := &c.PeerTLS, &c.Admin.TLS, &c.Registry.TLS
	return map[string]*string{
		"admin.api_key": &c.Admin.APIKey, "ldap.bind_password": &c.LDAP.BindPassword,

		"peer_tls.password": &peers.Password, "peer_tls.key_password": &peers.KeyPassword,
		"admin.tls.password": &admin.Password, "admin.tls.key_password": &admin.KeyPassword,
		"registry.tls.password": &registry.Password, "registry.tls.key_password": &registry.KeyPassword,

		"peer_tls.ca_password": &peers.CAPassword, "admin.tls.ca_password": &admin.CAPassword,
		"registry.tls.ca_password": &registry.CAPassword,
	}
}

func (r *Reloader) applySettings(next *config.Config, result *Reloaded) {
	now := &r.inForce
	secrets := reloadableSecrets(now)
	if now.Admin.APIKey == "" || next.Admin.APIKey == "" {
		delete(secrets, "admin.api_key") // Whether there is a key decides whom the node trusts.
	}
	if now.LDAP.BindDN != next.LDAP.BindDN {
		delete(secrets, "ldap.bind_password") // It is the password of another account.
	}
	for _, s := range config.Settings() {
		// Naming a setting of the cluster is a change even with the default, which is then no longer inherited.
		isNamedAlike := s.Scope != config.ClusterScope || now.Names(s.Key) == next.Names(s.Key)
		switch value := next.Get(s.Key); {
		case value == now.Get(s.Key) && isNamedAlike:
		case secrets[s.Key] != nil:
			*secrets[s.Key], result.Applied = value, append(result.Applied, s.Key)
		default:
			result.NeedsRestart = append(result.NeedsRestart, s.Key)
		}
	}
	r.security.apiKey.Store(new(now.Admin.APIKey))
	if !slices.Equal(now.Peers, next.Peers) {
		result.NeedsRestart = append(result.NeedsRestart, "peers")
	}
	if !slices.Equal(now.Issuers, next.Issuers) {
		result.NeedsRestart = append(result.NeedsRestart, "issuers")
	}
}

func (r *Reloader) applyListeners(next []config.Listener, result *Reloaded) {
	for _, wanted := range next {
		at := slices.IndexFunc(r.inForce.Listeners, func(l config.Listener) bool { return l.Name == wanted.Name })
		if at < 0 {
			continue
		}
		l, key := &r.inForce.Listeners[at], "listeners."+wanted.Name
		before, t := l.TLS, &wanted.TLS
		l.TLS.Password, l.TLS.KeyPassword, l.TLS.CAPassword = t.Password, t.KeyPassword, t.CAPassword
		if l.TLS != before {
			result.Applied = append(result.Applied, key+".tls")
		}
		changed, hasSameUsers := changedPasswords(l, &wanted)
		if !hasSameUsers || l.Users == wanted.Users {
			continue
		}
		if err := r.security.listenerUsers.Add(l.Name, changed); err != nil {
			result.Errors = append(result.Errors, fmt.Errorf("listener %s: users: %w", l.Name, err))
			continue
		}
		l.Users, result.Applied = wanted.Users, append(result.Applied, key+".users")
	}
	if !slices.EqualFunc(r.inForce.Listeners, next, func(a, b config.Listener) bool {
		return reflect.DeepEqual(a, b)
	}) {
		result.NeedsRestart = append(result.NeedsRestart, "listeners")
	}
}

// changedPasswords leaves out the passwords that stay, because a new credential closes the connections of
// its user. The names of the users are fixed at the start, since the console keeps a copy of them.
func changedPasswords(now, next *config.Listener) (changed map[string]string, hasSameUsers bool) {
	before, _ := now.Passwords() // Load has checked both.
	changed, _ = next.Passwords()
	hasSameUsers = maps.EqualFunc(before, changed, func(string, string) bool { return true })
	maps.DeleteFunc(changed, func(name, password string) bool { return before[name] == password })
	return changed, hasSameUsers
}

func (r *Reloader) reloadCertificates(result *Reloaded) {
	c := &r.inForce
	wanted := []tlsfiles.Endpoint{tlsfiles.Peers(c), tlsfiles.Admin(c), tlsfiles.Registry(c)}
	for _, l := range c.KafkaListeners() {
		wanted = append(wanted, tlsfiles.Listener(&l))
	}
	for _, open := range r.security.endpoints {
		name, files := open.reloader.Name(), open.files
		for _, one := range wanted { // A Kafka listener may have the name of another port.
			if one.Options.Listener == name && one.Files.Cert == files.Cert && one.Files.CA == files.CA {
				files = one.Files
			}
		}
		if err := open.reloader.Reload(files); err != nil {
			result.Errors = append(result.Errors, fmt.Errorf("TLS files of %s: %w", name, err))
		} else {
			result.Certificates = append(result.Certificates, name)
		}
	}
}
