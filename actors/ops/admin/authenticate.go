package admin

import (
	"crypto/subtle"
	"crypto/x509"
	"hash/crc32"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/request"
)

// APIKeyHeader carries the key of Options.APIKey.
const APIKeyHeader = "X-API-Key"

// listenerName is the name of the HTTP listener in the audit log.
const listenerName = "admin"

// Access connects the routes to the users and the ACLs of the cluster. The zero value knows no users.
type Access struct {
	// Env decides by the ACLs and has the audit log. It may be nil only if the other fields are not set.
	Env *request.Env
	// Logins checks passwords by PLAIN and tokens by OAUTHBEARER. It is nil while logins are off.
	Logins *login.Authenticator
	// FirstUser checks the password of access.first_user on the bootstrap routes, until the node has metadata.
	// It is nil without that setting, and on a node that has ever belonged to a cluster.
	FirstUser *login.Authenticator
	// RotatedKey, once it has a value, replaces that of Options.APIKey. It may be nil.
	RotatedKey *atomic.Pointer[string]
	// Certificate maps a verified client certificate to a principal. If it is nil, certificates are no login.
	Certificate func(*x509.Certificate) (string, error)
	// Starting reports whether the node has yet to catch up with the metadata. Nil means that it has caught up.
	Starting func() bool
	// DeniesByDefault says that ACLs are enforced, also on resources without any.
	DeniesByDefault bool

	RequireLogin  bool // local callers need credentials, and the routes that are PublicByDefault are closed
	PublicMetrics bool // RequireLogin does not apply to metrics
	RequireTLS    bool // other machines get only the public routes over plain HTTP

	ProxyHosts []string // host names, in lower case, that isForeign accepts

	// Closed, unless it is empty, says why the listener serves only the routes that are always public.
	Closed string
	// Unknown says that the node has yet to learn how its cluster is protected, so it must not act on it.
	Unknown bool
	// Update, which may be nil, sets the fields that follow the settings of the cluster, for one request.
	Update func(*Access)

	pending *pendingLogins
	restore *atomic.Pointer[restoreAccess]
}

// current returns the access rules for one request.
func (a Access) current() Access {
	if a.Update != nil {
		a.Update(&a)
		a.Update = nil
	}
	return a
}

// current returns the options with the access rules for one request.
func (o Options) current() *Options {
	o.Access = o.Access.current()
	return &o
}

// source says how a request has reached the routes.
type source uint8

const (
	fromListener source = iota
	fromConsole         // the console has authenticated the caller
	fromPeer            // another node has authenticated and authorized the caller
)

// caller is the sender of a request.
type caller struct {
	request.Client
	source source
	// trusted exempts the caller from ACLs: it has the API key, is local, or is bootstrapping the cluster.
	trusted bool
	// optional keeps a refusal out of the audit log; see Optional.
	optional bool
}

// callerKey is the key of the caller in the context of a request.
type callerKey struct{}

func callerOf(r *http.Request) caller {
	who, _ := r.Context().Value(callerKey{}).(caller)
	return who
}

// Caller is the caller of a change, for the audit log.
type Caller struct {
	Host string // address, without the port
	User string // such as "User:ann"; empty for the API key and for local callers
}

func auditCaller(r *http.Request) Caller {
	who := callerOf(r)
	return Caller{Host: who.Host, User: who.Principal}
}

// authenticate identifies the sender of a request to the listener. With a refusal, the caller has the
// principal that was claimed, if any.
func (o *Options) authenticate(r *http.Request, bootstrap bool) (caller, *refusal) {
	who := caller{Client: request.Client{Host: hostOf(ClientAddress(r)), Listener: listenerName}}
	access, key := &o.Access, r.Header.Get(APIKeyHeader)
	switch {
	case o.APIKey != "" && key != "":
		if subtle.ConstantTimeCompare([]byte(key), []byte(o.apiKey())) != 1 {
			return who, unauthorized("header " + APIKeyHeader + " does not match admin.api_key")
		}
		who.trusted = true
	case access.Logins != nil && r.Header.Get("Authorization") != "":
		return access.logIn(r, who, bootstrap)
	case o.trustsLocal() && WhyNotLocal(r) == "":
		// This precedes certificates because local commands present the node's own, which has no ACLs.
		who.trusted = true
	case access.hasCertificate(r):
		return access.logInByCertificate(r, who)
	default:
		return who, o.missingCredentials(r)
	}
	return who, nil
}

// hasCertificate reports whether a client certificate identifies the sender. That of a proxy does not.
func (a *Access) hasCertificate(r *http.Request) bool {
	return a.Certificate != nil && r.TLS != nil && len(r.TLS.VerifiedChains) > 0 && signOfProxy(r) == ""
}

func (a *Access) logInByCertificate(r *http.Request, who caller) (caller, *refusal) {
	principal, err := a.Certificate(r.TLS.VerifiedChains[0][0])
	if err != nil {
		return who, failedLogin("SSL", "the client certificate maps to no principal", err.Error())
	}
	who.Principal = principal
	return who, nil
}

func (o *Options) trustsLocal() bool { return o.APIKey == "" && !o.Access.RequireLogin }

func (o *Options) apiKey() string {
	if o.Access.RotatedKey != nil {
		if key := o.Access.RotatedKey.Load(); key != nil {
			return *key
		}
	}
	return o.APIKey
}

// missingCredentials tells a caller without credentials which ones this node accepts.
func (o *Options) missingCredentials(r *http.Request) *refusal {
	const key = "admin.api_key in the header " + APIKeyHeader
	switch logins := o.Access.Logins != nil; {
	case !o.Access.RequireLogin && o.Access.isForeign(r):
		return foreignHost
	case o.Access.DeniesByDefault && o.APIKey != "":
		return unauthorized("this needs a login, or " + key)
	case o.APIKey != "":
		return unauthorized("this needs " + key)
	case o.Access.RequireLogin:
		return unauthorized("this needs a login, since admin.require_login is set")
	case logins:
		return unauthorized("this needs a login, since " + WhyNotLocal(r))
	}
	return &refusal{
		status: http.StatusForbidden,
		answer: "without admin.api_key or logins, this is accepted from this machine only, and " + WhyNotLocal(r),
	}
}

// logIn checks the header Authorization by the SASL mechanism that corresponds to its scheme.
func (a *Access) logIn(r *http.Request, who caller, bootstrap bool) (caller, *refusal) {
	mechanism, message := saslMessage(r)
	if mechanism == "" {
		return who, failedLogin("HTTP", "the header Authorization is neither valid Basic nor Bearer", "")
	}
	authenticator := a.Logins
	if mechanism == login.Plain && !a.hasMetadata() {
		if authenticator = a.FirstUser; authenticator == nil || !bootstrap {
			return who, noMetadata
		}
	}
	exchange, err := authenticator.Begin(mechanism)
	if err != nil {
		return who, failedLogin(mechanism, "this node does not accept "+mechanism+" logins", "")
	}
	pending := a.pending.of(who.Host)
	defer pending.Add(-1)
	if pending.Add(1) > maxPendingLogins {
		return who, &refusal{status: http.StatusServiceUnavailable, answer: tooManyLogins, mechanism: mechanism}
	}
	// Forwarded requests share the queue of the zero address.
	exchange.From, _ = netip.ParseAddr(who.Host)
	_, identity, _ := exchange.Step(r.Context(), []byte(message)) // Refusal has the error, also of a token
	if identity != nil {
		who.Principal, who.Groups, who.trusted = identity.Principal, identity.Groups, authenticator == a.FirstUser
		who.DirectoryUntil = identity.DirectoryUntil()
		return who, nil
	}
	failure := exchange.Refusal()
	if failure.User != "" {
		who.Principal = "User:" + failure.User
	}
	refused := failedLogin(mechanism, "the user name or the password is wrong", failure.Cause)
	switch {
	case failure.Busy:
		refused.status, refused.answer = http.StatusServiceUnavailable, tooManyLogins
	case mechanism == login.OAuthBearer:
		refused.answer = "the token is not valid; the node's audit log says why"
	default:
		refused = a.byMetadata(refused)
	}
	return who, refused
}

// saslMessage translates the header Authorization. The mechanism is empty if the header is not understood.
func saslMessage(r *http.Request) (mechanism, message string) {
	if user, password, ok := r.BasicAuth(); ok {
		return login.Plain, "\x00" + user + "\x00" + password
	}
	if scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Bearer") {
		return login.OAuthBearer, "n,,\x01auth=Bearer " + token + "\x01\x01"
	}
	return "", ""
}

func (a *Access) hasMetadata() bool { return a.Env.Image().ClusterID() != "" }

// maxPendingLogins bounds the requests of one host in the login queue; further ones get 503. Each holds a
// connection, so a host that guesses passwords could otherwise lock out the probes.
const maxPendingLogins = maxConnections / 4

const tooManyLogins = "the login cannot be checked at the moment; try again"

// pendingLogins counts the requests in the login queue, by a hash of their host.
type pendingLogins [256]atomic.Int32

func (p *pendingLogins) of(host string) *atomic.Int32 {
	return &p[byte(crc32.ChecksumIEEE([]byte(host)))]
}

// hostOf returns an address without its port.
func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}
