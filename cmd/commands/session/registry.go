package session

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/internal/adminclient/ops"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/internal/schema/serde"
	"github.com/chronik-go/chronik/internal/tlspolicy"
)

// RegistryGroup is the name of the group of RegistryFlags.
const RegistryGroup = "registry"

// RegistryFlags select a schema registry and its credentials. They are also keys of a profile.
type RegistryFlags struct {
	RegistryURL          string `name:"registry-url" aliases:"registry,schema-registry" group:"registry" placeholder:"URL" toml:"registry_url,omitempty" json:"registry_url,omitempty" help:"Use this schema registry, which never gets the cluster's credentials ($CHRONIK_REGISTRY_URL, default the cluster's own)."`
	RegistryUser         string `name:"registry-user" group:"registry" placeholder:"NAME" toml:"registry_user,omitempty" json:"registry_user,omitempty" help:"User or API key for --registry-url ($CHRONIK_REGISTRY_USER)."`
	RegistryPasswordFile string `name:"registry-password-file" group:"registry" placeholder:"FILE" toml:"registry_password_file,omitempty" json:"registry_password_file,omitempty" help:"File with the password of --registry-user (default $CHRONIK_REGISTRY_PASSWORD, or a prompt)."`
	RegistryTokenFile    string `name:"registry-token-file" group:"registry" placeholder:"FILE" toml:"registry_token_file,omitempty" json:"registry_token_file,omitempty" help:"File with a bearer token for --registry-url (default $CHRONIK_REGISTRY_TOKEN)."`
	RegistryCA           string `name:"registry-ca" group:"registry" placeholder:"FILE" toml:"registry_ca,omitempty" json:"registry_ca,omitempty" help:"CA that signed the certificate of the schema registry."`
	RegistryCert         string `name:"registry-cert" group:"registry" placeholder:"FILE" toml:"registry_cert,omitempty" json:"registry_cert,omitempty" help:"Client certificate for the schema registry."`
	RegistryKey          string `name:"registry-cert-key" group:"registry" placeholder:"FILE" toml:"registry_key,omitempty" json:"registry_key,omitempty" help:"Key of --registry-cert, if that file lacks it."`
}

// WithRegistry adds the registry flags of a command to f, and returns f.
func (f *Flags) WithRegistry(registry RegistryFlags) *Flags {
	f.registry = registry
	return f
}

// files returns the fields that are paths.
func (r *RegistryFlags) files() []*string {
	return []*string{
		&r.RegistryPasswordFile, &r.RegistryTokenFile, &r.RegistryCA, &r.RegistryCert, &r.RegistryKey,
	}
}

// registryTarget is the result of merging the flags, the environment and the profile.
type registryTarget struct {
	RegistryFlags
	password, token string
}

// Registry returns a client for the registry that has a URL, or else for the cluster's own. The error wraps
// ops.ErrNoRegistry if there is neither.
func (s *Session) Registry() (*sr.Client, error) {
	if client, err := s.ExternalRegistry(); client != nil || err != nil {
		return client, err
	}
	var err error
	s.registry, err = s.discoverRegistry()
	return s.registry, err
}

// ExternalRegistry is like Registry, but makes no request: it returns nil if the registry has yet to be
// discovered. A command calls it to report mistakes in the flags and to prompt before it prints anything.
func (s *Session) ExternalRegistry() (*sr.Client, error) {
	if s.registry != nil {
		return s.registry, nil
	}
	if _, err := s.where(); err != nil {
		return nil, err
	}
	r, encryption := s.registryTarget(), tlspolicy.New()
	if err := r.load(encryption); err != nil || r.RegistryURL == "" {
		return nil, err
	}
	login, err := s.registryLogin(&r)
	if err != nil {
		return nil, err
	}
	transport := s.newRegistryTransport(encryption)
	transport.Proxy = http.ProxyFromEnvironment
	transport.advice = "it takes --registry-user or --registry-token-file, not the login of the cluster"
	if len(login) > 0 {
		transport.advice = "check the user and the password, or the token"
	}
	s.registry, err = serde.NewClient(r.RegistryURL, transport, login...)
	return s.registry, err
}

// registryTarget takes the URL from the first of: the flag, the profile of --profile, the environment, any
// other profile. The credentials of the environment or of a profile never go to another URL than theirs.
func (s *Session) registryTarget() (r registryTarget) {
	flags, profile := s.flags.registry, s.target.RegistryFlags
	inEnvironment := config.Variable(s.Environ, "CHRONIK_REGISTRY_URL")
	address := cmp.Or(flags.RegistryURL, inEnvironment, profile.RegistryURL)
	if s.flags.Profile != nil {
		address = cmp.Or(flags.RegistryURL, profile.RegistryURL, inEnvironment)
	}
	isChosen := func(other string) bool { return strings.Trim(other, "/ ") == strings.Trim(address, "/ ") }
	if isChosen(profile.RegistryURL) {
		r.RegistryFlags = profile
	}
	if r.RegistryURL = address; address != "" && (inEnvironment == "" || isChosen(inEnvironment)) {
		r.override(registryTarget{
			RegistryFlags: RegistryFlags{RegistryUser: config.Variable(s.Environ, "CHRONIK_REGISTRY_USER")},
			password:      secretVariable(s.Environ, "CHRONIK_REGISTRY_PASSWORD"),
			token:         secretVariable(s.Environ, "CHRONIK_REGISTRY_TOKEN"),
		})
	}
	r.override(registryTarget{RegistryFlags: flags})
	for _, file := range r.files() {
		*file = config.FilePath(*file, s.Environ)
	}
	return r
}

// override applies a source of higher precedence. A user replaces a token and the reverse, and the password
// of a profile is used only for that profile's user.
func (r *registryTarget) override(by registryTarget) {
	hasToken := by.token != "" || by.RegistryTokenFile != ""
	if hasToken {
		r.RegistryUser, r.password = "", ""
	}
	if hasToken || by.RegistryUser != "" {
		r.token, r.RegistryTokenFile = by.token, ""
	}
	if hasToken || by.password != "" || by.RegistryUser != "" && by.RegistryUser != r.RegistryUser {
		r.RegistryPasswordFile = ""
	}
	r.RegistryUser, r.password = cmp.Or(by.RegistryUser, r.RegistryUser), cmp.Or(by.password, r.password)
	for i, file := range r.files() {
		*file = cmp.Or(*by.files()[i], *file)
	}
}

// load checks the settings and reads their files. It moves a login in the URL to the fields for it, and adds
// the certificates to encryption.
func (r *registryTarget) load(encryption *tls.Config) error {
	if r.RegistryURL == "" {
		if r.RegistryUser+r.RegistryPasswordFile+r.RegistryTokenFile != "" {
			return ops.Misuse("a login for the registry needs --registry-url; the cluster's own takes --user")
		}
		return r.loadCertificates(encryption)
	}
	at, err := serde.ParseURL(r.RegistryURL)
	if err != nil {
		return ops.Misuse("%v", err)
	}
	if at.User != nil {
		password, _ := at.User.Password()
		r.override(registryTarget{RegistryFlags{RegistryUser: at.User.Username()}, password, ""})
	}
	switch {
	case at.Scheme != "https" && r.RegistryCA+r.RegistryCert != "":
		return ops.Misuse("--registry-ca and --registry-cert need a URL that begins with https://")
	case r.RegistryUser != "" && r.token+r.RegistryTokenFile != "":
		return ops.Misuse("the registry has both a user and a token: give one of them")
	case r.RegistryUser == "" && r.RegistryPasswordFile != "":
		return ops.Misuse("--registry-password-file needs --registry-user")
	}
	return cmp.Or(readSecret("registry password", r.RegistryPasswordFile, &r.password),
		readSecret("registry token", r.RegistryTokenFile, &r.token), r.loadCertificates(encryption))
}

func (r *RegistryFlags) loadCertificates(into *tls.Config) error {
	if r.RegistryKey != "" && r.RegistryCert == "" {
		return ops.Misuse("--registry-cert-key needs --registry-cert")
	}
	if r.RegistryCA != "" {
		roots, err := pemfile.Pool(r.RegistryCA)
		if err != nil {
			return ops.Misuse("--registry-ca: %v", err)
		}
		into.RootCAs, into.InsecureSkipVerify, into.VerifyConnection = roots, false, nil
	}
	if r.RegistryCert != "" {
		pair, err := pemfile.LoadKeyPair(r.RegistryCert, r.RegistryKey)
		if err != nil {
			return ops.Misuse("--registry-cert: %v", err)
		}
		into.Certificates, into.GetClientCertificate = []tls.Certificate{pair}, nil
	}
	return nil
}

// checkInProfile reports what would keep a command from using the registry of a profile.
func (r *RegistryFlags) checkInProfile() error {
	if at, err := serde.ParseURL(r.RegistryURL); err == nil && at.User != nil {
		return ops.Misuse("a URL with a login is not saved; give --registry-user and --registry-password-file")
	}
	return (&registryTarget{RegistryFlags: *r}).load(tlspolicy.New())
}

// registryLogin returns the credentials for an external registry, if any. It prompts for a missing password.
func (s *Session) registryLogin(r *registryTarget) (login []sr.ClientOpt, err error) {
	switch {
	case r.token != "":
		return []sr.ClientOpt{sr.BearerToken(strings.TrimSpace(r.token))}, nil
	case r.RegistryUser == "":
		return nil, nil
	case r.password == "" && !s.CanAsk():
		return nil, ops.Misuse("the registry's user has no password, and there is no terminal to ask at: " +
			"set CHRONIK_REGISTRY_PASSWORD or give --registry-password-file")
	case r.password == "":
		r.password, err = s.AskSecret("Password for the schema registry: ")
	}
	return []sr.ClientOpt{sr.BasicAuth(r.RegistryUser, r.password)}, err
}

// registryTransport turns a refused login and an unknown CA into errors that name the flags for them.
type registryTransport struct {
	http.Transport
	advice string // It says what to do about the status 401.
}

// maxIdleRegistryConns is the number of concurrent requests of an sr.Client.
const maxIdleRegistryConns = 16

// newRegistryTransport returns a transport whose connections Close closes.
func (s *Session) newRegistryTransport(encryption *tls.Config) *registryTransport {
	s.closeRegistry()
	s.registryTransport = &registryTransport{Transport: http.Transport{
		TLSClientConfig: encryption, DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext,
		MaxIdleConnsPerHost: maxIdleRegistryConns,
	}}
	return s.registryTransport
}

func (s *Session) closeRegistry() {
	if s.registryTransport != nil {
		s.registryTransport.CloseIdleConnections()
	}
}

func (t *registryTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.Transport.RoundTrip(request)
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return nil, fmt.Errorf("%w; name the CA with --registry-ca", err)
	case err != nil && strings.Contains(err.Error(), "tls: certificate required"): // The alert is unexported.
		return nil, fmt.Errorf("%w; give a certificate of the registry's CA with --registry-cert", err)
	case err == nil && response.StatusCode == http.StatusUnauthorized && t.advice != "":
		_ = response.Body.Close() // The body is not shown, since it may repeat the credentials.
		return nil, fmt.Errorf("the registry wants a valid login (401 Unauthorized): %s", t.advice)
	}
	return response, err
}
