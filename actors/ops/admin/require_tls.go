package admin

import (
	"net/http"
	"net/netip"
)

// tlsRequired is a 403, because the challenge of a 401 would make a browser ask for the password and send it.
var tlsRequired = &refusal{
	status: http.StatusForbidden,
	answer: "admin.require_tls forbids logins from other machines over plain HTTP; give this listener " +
		"a certificate, or connect through a tunnel such as kubectl port-forward",
}

// lacksTLS reports whether RequireTLS forbids a login on the request's connection. A proxy on loopback
// passes, since only the proxy knows whether its own clients use TLS. So does a client in this process,
// which has no IP address.
func (a *Access) lacksTLS(r *http.Request) bool {
	from, err := netip.ParseAddr(hostOf(r.RemoteAddr))
	return a.RequireTLS && r.TLS == nil && err == nil && !from.Unmap().IsLoopback()
}

// requireTLS keeps the console, and with it the login form, from connections that lack TLS, and from all
// while the listener is closed.
func (a *Access) requireTLS(pages http.Handler) http.Handler {
	if pages == nil {
		return nil
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch access := a.current(); {
		case access.Closed != "":
			http.Error(w, access.Closed, http.StatusForbidden)
		case access.lacksTLS(r):
			http.Error(w, tlsRequired.answer, tlsRequired.status)
		default:
			pages.ServeHTTP(w, r)
		}
	})
}
