package console

import (
	"context"
	"crypto/sha256"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/protocol"
)

// Host gives the console's pages access to the node that serves them. The broker builds it once and passes it
// to broker.Options.Pages. It is safe for concurrent use.
type Host struct {
	NodeID int32
	Open   bool // The node's own file has no authentication. See IsOpen.
	TLS    bool // pages are served over HTTPS
	Tests  bool // faults can be injected: see admin.faults
	Actor  kit.Address
	Links  Links                // to the other nodes; nil: there are none
	Here   http.Handler         // This node's admin routes, which relay requests for other nodes.
	Logins *login.Authenticator // checks passwords by PLAIN
	OAuth  *login.OAuth         // has the providers for single sign-on; nil without a token issuer
	URL    string               // the origin at which browsers reach the pages behind a proxy, or empty
	Env    *request.Env
	Log    zerolog.Logger

	// HasLogins reports whether the cluster authenticates its clients now. If it is nil, Open decides.
	HasLogins func() bool

	// ListenerUsers names the users whose passwords are in the node's configuration.
	ListenerUsers []string
	HasDirectory  bool // Logins also asks an LDAP directory.

	Registry    Registry
	EventReader eventlog.Reader // of the events of the cluster
}

// IsOpen reports whether there is no authentication, so that pages serve only local browsers, as Nobody.
func (h *Host) IsOpen() bool {
	if h.HasLogins != nil {
		return !h.HasLogins()
	}
	return h.Open
}

// Links provides the address of the peer link to each other node.
type Links interface {
	Link(node int32) kit.Address
}

// Pages is the HTTP handler of a console. The broker calls Close when the node stops.
type Pages interface {
	http.Handler
	Close() // when the node stops
}

// Nobody is the principal of console users on a cluster without authentication.
const Nobody = request.Anonymous

// clientID is the console's client id in quotas, the audit log and client lists.
const clientID = "console"

// Entry is the result of a successful login.
type Entry struct {
	Principal string
	Until     time.Time // The expiry. If it is zero, the login is valid as long as Seal is current.
	Seal      Seal

	SSO       bool       // A provider has authenticated the person, so the seal does not count.
	Groups    acl.Groups // from the provider's token or the directory
	LogoutURL string     // ends the session at the provider; empty if there is no such address

	validity login.Validity // of the provider's token or the directory's entry; nil for a stored password
}

// IsRevoked reports whether a login has ended early: by a change of the password, or because a name in the
// provider's token or in the directory has become that of a stored user or role.
func (h *Host) IsRevoked(e Entry) bool {
	if e.validity == nil {
		return h.Seal(e.Principal) != e.Seal
	}
	_, revoked := e.validity()
	return revoked != nil
}

// Seal is a fingerprint of a user's SCRAM credentials. It changes with the password and does not reveal it.
type Seal [sha256.Size]byte

// LogIn verifies a password as SASL/PLAIN does, and records the outcome in the audit log. The argument from
// is the browser's HOST:PORT. The call may wait in the authentication queue. The error is a *login.Error,
// whose text can be shown to the user.
func (h *Host) LogIn(ctx context.Context, user, password, from string) (Entry, error) {
	exchange, err := h.Logins.Begin(login.Plain)
	if err != nil {
		return Entry{}, err
	}
	if at, err := netip.ParseAddrPort(from); err == nil {
		exchange.From = at.Addr()
	}
	client := auditClient("User:"+user, from)
	seal := h.Seal(client.Principal) // before the check: a password that is changed meanwhile opens nothing
	_, who, err := exchange.Step(ctx, []byte("\x00"+user+"\x00"+password))
	if err != nil {
		h.Env.RecordFailedLogin(client, login.Plain, causeOf(err))
		return Entry{}, err
	}
	h.Env.Record(auditClient(who.Principal, from), audit.LoggedIn, login.Plain, protocol.None)
	entry := Entry{Principal: who.Principal, Groups: who.Groups, Until: who.Until, Seal: seal}
	if who.Directory {
		entry.validity = exchange.Validity()
	}
	return entry, nil
}

// Seal returns the current fingerprint of a principal's credentials, or the zero Seal if there are none.
func (h *Host) Seal(principal string) Seal {
	user, sum, some := strings.TrimPrefix(principal, "User:"), sha256.New(), false
	for _, mechanism := range users.Mechanisms() {
		if credential, has := h.Env.Image().Users().Find(user, mechanism); has {
			some = true
			_, _ = sum.Write(credential.StoredKey) // a hash takes everything
			_, _ = sum.Write(credential.Salt)
		}
	}
	if !some {
		return Seal{}
	}
	return Seal(sum.Sum(nil))
}

// Routes returns a transport to the admin API of a node. Its requests are authorized as who.
func (h *Host) Routes(who Person, node int32) http.RoundTripper {
	return admin.ConsoleTransport(h.Here, node, who.Principal, who.Groups, who.Address)
}

// May reports whether the ACLs that this node knows allow a person an operation. It audits nothing.
func (h *Host) May(who Person, operation acl.Operation, on acl.Resource) bool {
	client := request.Client{Principal: who.Principal, Groups: who.Groups, Host: hostOf(who.Address)}
	return h.Env.May(client, operation, on)
}

// HasUsers reports whether any user can log in with a password.
func (h *Host) HasUsers() bool {
	return h.Env.Image().Users().Len() > 0 || len(h.ListenerUsers) > 0 || h.HasDirectory
}

// HTTPS reports whether browsers reach the pages over TLS, of the node or of a proxy.
func (h *Host) HTTPS() bool { return h.TLS || strings.HasPrefix(h.URL, "https:") }

// auditClient describes a browser to the audit log.
func auditClient(principal, address string) request.Client {
	return request.Client{ID: clientID, Host: hostOf(address), Listener: image.Inside, Principal: principal}
}

// causeOf returns the reason for a failed login that the audit log gets, and the person does not.
func causeOf(err error) string {
	if refusal, ok := errors.AsType[*login.Error](err); ok {
		return refusal.Cause
	}
	return err.Error()
}

func hostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}
