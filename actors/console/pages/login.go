package pages

import (
	"errors"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/login"
	"github.com/chronik-go/chronik/actors/ops/admin"
)

// refusal returns why a request is refused, or "". Only a console without authentication refuses here: it
// serves local browsers alone.
func (s *site) refusal(r *http.Request) string {
	if !s.host.IsOpen() {
		return ""
	}
	if reason := admin.WhyNotLocal(r); reason != "" {
		return "Nobody logs in to this cluster, so its console is for browsers on the machine of a node, and " +
			reason + ". Where clients log in, people can log in here too: see docs/operate/security.md."
	}
	return ""
}

// authenticate returns the user of a request, and reports whether the request is authenticated.
func (s *site) authenticate(r *http.Request) (console.Person, bool) {
	if s.host.IsOpen() {
		return console.Person{Principal: console.Nobody, Address: r.RemoteAddr}, true
	}
	cookie, err := r.Cookie(s.sessions.cookie)
	if err != nil {
		return console.Person{}, false
	}
	entry, ok := s.sessions.find(cookie.Value)
	return console.Person{Principal: entry.Principal, Address: admin.ClientAddress(r), Groups: entry.Groups}, ok
}

// redirectToLogin sends the browser to the login page, with the requested page as the return address.
func (s *site) redirectToLogin(w http.ResponseWriter, r *http.Request) {
	if wantsEvents(r) {
		sendGone(w) // the script of the page loads it again
		return
	}
	to := "/login"
	if r.Method == http.MethodGet && r.URL.Path != "/" {
		to += "?to=" + url.QueryEscape(r.URL.RequestURI())
	}
	http.Redirect(w, r, to, http.StatusSeeOther)
}

// loginPage is the data of the login template.
type loginPage struct {
	User, To, Problem string
	Providers         []providerLink
	NoUsers           bool
	Plain             bool // the password travels in the clear
}

func (s *site) showLogin(w http.ResponseWriter, r *http.Request) {
	if _, in := s.authenticate(r); in {
		http.Redirect(w, r, safeRedirect(r.URL.Query().Get("to")), http.StatusSeeOther)
		return
	}
	s.loginPage(w, r, http.StatusOK, loginPage{To: r.URL.Query().Get("to")})
}

func (s *site) loginPage(w http.ResponseWriter, r *http.Request, status int, e loginPage) {
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	viaProxy := s.host.URL == "https://"+r.Host || r.Header.Get("X-Forwarded-Proto") == "https"
	encrypted := s.host.TLS || s.host.HTTPS() && viaProxy
	e.Plain = !encrypted && (err != nil || !from.Addr().Unmap().IsLoopback())
	e.NoUsers, e.Providers = !s.host.HasUsers(), s.providerLinks(e.To)
	s.render(w, status, "login", &frame{Title: "Log in", Node: s.host.NodeID, Data: e})
}

// maxLoginBytes limits the body of a login request, which is unauthenticated.
const maxLoginBytes = 64 << 10

// logIn checks the password once and forgets it.
func (s *site) logIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxLoginBytes)
	if err := r.ParseForm(); err != nil {
		s.problem(w, http.StatusBadRequest, "That does not work", "The form is too large or broken.")
		return
	}
	e := loginPage{User: r.PostFormValue("user"), To: r.PostFormValue("to")}
	entry, err := s.host.LogIn(r.Context(), e.User, r.PostFormValue("password"), admin.ClientAddress(r))
	if err != nil {
		status := http.StatusUnauthorized
		e.Problem = "This name and this password do not belong together."
		if refused, is := errors.AsType[*login.Error](err); is && refused.Busy {
			status, e.Problem = http.StatusServiceUnavailable, "The password cannot be checked now; try again."
		}
		s.loginPage(w, r, status, e)
		return
	}
	http.SetCookie(w, s.sessions.open(entry))
	http.Redirect(w, r, safeRedirect(e.To), http.StatusSeeOther)
}

func (s *site) logOut(w http.ResponseWriter, r *http.Request) {
	var providerLogout string
	if cookie, err := r.Cookie(s.sessions.cookie); err == nil {
		providerLogout = s.sessions.close(cookie.Value)
	}
	http.SetCookie(w, &http.Cookie{Name: s.sessions.cookie, Path: "/", MaxAge: -1})
	if providerLogout != "" {
		s.forward(w, "Logged out", providerLogout)
		return
	}
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}

// safeRedirect returns to if it is a path on this site, and "/" otherwise, which prevents open redirects.
func safeRedirect(to string) string {
	at, err := url.Parse(to)
	if err != nil || at.IsAbs() || at.Host != "" || !strings.HasPrefix(to, "/") ||
		strings.HasPrefix(to, "//") || strings.Contains(to, `\`) {
		return "/"
	}
	return to
}
