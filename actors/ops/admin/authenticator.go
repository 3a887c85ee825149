package admin

import (
	"net/http"

	"github.com/chronik-go/chronik/actors/request"
)

// Authenticator checks passwords, tokens and client certificates for another HTTP listener of the node, with
// the throttling and auditing of the admin routes. It trusts neither local callers nor the API key.
type Authenticator struct {
	access   Access
	listener string
}

// LoginError says why a request is not authenticated.
type LoginError struct {
	Status  int    // 401, 403, or 503 if the client should try again
	Message string // It never reveals whether a user exists.
}

// NewAuthenticator returns an Authenticator for the listener with the given name in the audit log. Unless
// access.RequireLogin is set, a request without credentials has the principal request.Anonymous.
func NewAuthenticator(access Access, listener string) *Authenticator {
	access.pending = new(pendingLogins)
	return &Authenticator{access, listener}
}

// Authenticate returns the sender of r. With a 401 it adds the challenges to the response header.
func (a *Authenticator) Authenticate(header http.Header, r *http.Request) (request.Client, *LoginError) {
	who := caller{Client: request.Client{Host: hostOf(ClientAddress(r)), Listener: a.listener}}
	var refused *refusal
	access := a.access.current()
	switch {
	case access.Closed != "":
		return who.Client, &LoginError{http.StatusForbidden, access.Closed}
	case access.lacksTLS(r) && (access.RequireLogin || r.Header.Get("Authorization") != ""):
		return who.Client, &LoginError{tlsRequired.status, tlsRequired.answer}
	case access.Logins != nil && (access.isStarting() || !access.hasMetadata()):
		return who.Client, &LoginError{
			http.StatusServiceUnavailable, "the node is starting, and its users and ACLs may be stale; try again",
		}
	case access.Logins != nil && r.Header.Get("Authorization") != "":
		who, refused = access.logIn(r, who, false)
	case access.hasCertificate(r):
		who, refused = access.logInByCertificate(r, who)
	case access.RequireLogin:
		refused = failedLogin("HTTP", "this needs a login", "the request has no credentials")
		who.optional = r.URL.Path == "/" // Commands and probes identify the listener there before any login.
	case access.isForeign(r):
		return who.Client, &LoginError{foreignHost.status, foreignHost.answer}
	case isFromForeignPage(r):
		return who.Client, &LoginError{
			http.StatusForbidden, "without a login, a browser on this machine must use a page on localhost",
		}
	default:
		who.Principal = request.Anonymous
	}
	if refused == nil {
		return who.Client, nil
	}
	access.audit(Route{}, who, refused)
	access.challenge(header, refused)
	return who.Client, &LoginError{refused.status, refused.answer}
}

// isFromForeignPage reports whether a page has sent r over loopback to a host name that is not this
// machine's. Any site can make its own name resolve to 127.0.0.1, and so pass a check of the origin.
func isFromForeignPage(r *http.Request) bool {
	return r.Header.Get("Origin") != "" && isLoopback(hostOf(r.RemoteAddr)) && !isOwnHost(r.Context(), r.Host)
}
