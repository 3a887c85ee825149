package pages

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// maxReturnBytes bounds the return address within a state, since providers limit the length of that. A
// sign-on with a longer address ends at the overview.
const maxReturnBytes = 512

// providerLink is the link on the login page that begins a single sign-on.
type providerLink struct{ Name, URL string }

// providerLinks are links and not forms, because the form-action of the Content-Security-Policy also stops
// the redirects that follow a form. They lead to admin.console_url, so that the cookie is set for the host to
// which the provider sends the browser back.
func (s *site) providerLinks(returnTo string) []providerLink {
	var links []providerLink
	for _, provider := range s.host.OAuth.SSO() {
		address := s.host.URL + signOnPath(provider) + "?to=" + url.QueryEscape(safeRedirect(returnTo))
		links = append(links, providerLink{provider.Name(), address})
	}
	return links
}

func signOnPath(provider *login.SSO) string { return "/login/" + url.PathEscape(provider.Name()) }

// handleSignOns adds the routes of single sign-on. Each provider has a redirect URI of its own, so that the
// code of one provider is never sent to another (RFC 9700, section 4.4).
func (s *site) handleSignOns(mux *http.ServeMux) {
	mux.HandleFunc("GET /login/{provider}", s.withProvider(s.beginSignOn))
	mux.HandleFunc("GET /login/{provider}/callback", s.withProvider(s.finishSignOn))
}

func (s *site) withProvider(handle func(http.ResponseWriter, *http.Request, *login.SSO)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		for _, provider := range s.host.OAuth.SSO() {
			if provider.Name() == r.PathValue("provider") {
				handle(w, r.WithContext(ctx), provider)
				return
			}
		}
		s.problem(w, http.StatusNotFound, "Not found", "There is no such provider for single sign-on.")
	}
}

// beginSignOn sends the browser to the provider.
func (s *site) beginSignOn(w http.ResponseWriter, r *http.Request, provider *login.SSO) {
	pending := pendingSignOn{
		AuthRequest: login.NewAuthRequest(s.origin(r) + signOnPath(provider) + "/callback"),
		ReturnTo:    safeRedirect(r.URL.Query().Get("to")), Expires: time.Now().Add(signOnTime).Unix(),
	}
	if len(pending.ReturnTo) > maxReturnBytes {
		pending.ReturnTo = "/"
	}
	cookie := s.signOnCookie(r)
	cookie.Value = cmp.Or(cookie.Value, rand.Text()) // Sign-ons in several tabs share the cookie.
	state := s.states.seal(pending, provider.Name(), cookie.Value)
	address, err := provider.AuthURL(r.Context(), pending.AuthRequest, state)
	if err != nil {
		s.host.RecordFailedSignOn(provider, admin.ClientAddress(r), err)
		s.showFailedSignOn(w, r, pending.ReturnTo, err)
		return
	}
	http.SetCookie(w, cookie)
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// finishSignOn opens a session for a browser that returns from the provider.
func (s *site) finishSignOn(w http.ResponseWriter, r *http.Request, provider *login.SSO) {
	query := r.URL.Query()
	pending, err := s.states.open(query.Get("state"), provider.Name(), s.signOnCookie(r).Value)
	if err != nil {
		s.host.RecordFailedSignOn(provider, admin.ClientAddress(r), err)
		const problem = "This sign-on was not begun in this browser, or it took too long. Log in again."
		s.loginPage(w, r, http.StatusBadRequest, loginPage{Problem: problem})
		return
	}
	entry, err := s.host.SignOn(r.Context(), provider, console.SSOResponse{
		Request: pending.AuthRequest, Query: query, From: admin.ClientAddress(r),
		LoggedOutURL: s.origin(r) + "/login",
	})
	if err != nil {
		s.showFailedSignOn(w, r, pending.ReturnTo, err)
		return
	}
	http.SetCookie(w, s.sessions.open(entry))
	s.forward(w, "Logged in", pending.ReturnTo)
}

func (s *site) showFailedSignOn(w http.ResponseWriter, r *http.Request, returnTo string, err error) {
	status, problem := http.StatusUnauthorized, "Single sign-on has failed."
	if refused, ok := errors.AsType[*login.Error](err); ok && refused.Busy {
		status, problem = http.StatusServiceUnavailable, "The provider is not available; try again."
	}
	s.loginPage(w, r, status, loginPage{To: returnTo, Problem: problem + " The log of the node says why."})
}

// signOnCookie returns the cookie that binds a state to a browser, with the request's value if it has one.
// The cookie is SameSite=Lax because it has to come along with the provider's redirect.
func (s *site) signOnCookie(r *http.Request) *http.Cookie {
	cookie := &http.Cookie{
		Name: s.sessions.cookie + "-sign-on", Path: "/", MaxAge: int(signOnTime.Seconds()),
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: s.host.HTTPS(),
	}
	if cookie.Secure {
		cookie.Name = "__Host-" + cookie.Name // No other host of the same domain can set such a cookie.
	}
	if sent, err := r.Cookie(cookie.Name); err == nil {
		cookie.Value = sent.Value
	}
	return cookie
}

// origin returns the console's address as the browser sees it. A forged Host header gains nothing, since a
// provider redirects only to the URIs that are registered there.
func (s *site) origin(r *http.Request) string {
	if s.host.TLS {
		return cmp.Or(s.host.URL, "https://"+r.Host)
	}
	return cmp.Or(s.host.URL, "http://"+r.Host)
}

// forward sends the browser on by a page, where an HTTP redirect would not work. After a sign-on, a redirect
// would continue a navigation from another site, and so lack the SameSite=Strict cookie of the session. After
// the logout form, the Content-Security-Policy would stop a redirect to the provider.
func (s *site) forward(w http.ResponseWriter, title, to string) {
	w.Header().Set("Referrer-Policy", "no-referrer") // The address of this page may contain a code.
	s.render(w, http.StatusOK, "forward", &frame{Title: title, Node: s.host.NodeID, Data: to})
}
