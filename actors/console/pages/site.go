package pages

import (
	"context"
	"net/http"
	"time"

	"github.com/chronik-go/chronik/actors/console"
)

// site is the console of one node.
type site struct {
	host           *console.Host
	ctx            context.Context // ends with the node
	end            context.CancelFunc
	sessions       *sessions
	states         stateCipher
	clientPool     *clientPool
	liveUpdates    *liveUpdates
	moveProgress   moveProgress
	problemTracker problemTracker
	pages          *http.ServeMux
	all            http.Handler
}

// New returns the web console of a node. Pass it as broker.Options.Pages, or use broker.WithConsole.
func New(host *console.Host) console.Pages {
	load()
	s := &site{host: host, sessions: newSessions(host), pages: http.NewServeMux()}
	s.ctx, s.end = context.WithCancel(context.Background())
	s.states = newStateCipher()
	s.clientPool = newClientPool(host)
	s.liveUpdates = newLiveUpdates(s)
	for _, one := range known {
		s.pages.HandleFunc("GET "+one.path, s.handleGet(one))
		s.pages.HandleFunc("POST "+one.path, s.handlePost(one))
	}
	s.pages.HandleFunc("/", s.missing)

	public := http.NewServeMux()
	public.Handle("GET /static/", files)
	public.HandleFunc("GET /login", s.showLogin)
	public.HandleFunc("POST /login", s.logIn)
	public.HandleFunc("POST /logout", s.logOut)
	s.handleSignOns(public)
	public.HandleFunc("/", s.requireLogin)
	protection := http.NewCrossOriginProtection()
	if host.URL != "" { // A proxy may replace the Host header, which the Origin of a form is compared with.
		if err := protection.AddTrustedOrigin(host.URL); err != nil {
			host.Log.Error().Err(err).Msg("the address of the console is no origin")
		}
	}
	s.all = protection.Handler(public)
	return s
}

// Close stops the live updates and closes the Kafka clients.
func (s *site) Close() {
	s.end()
	s.clientPool.close()
}

// maxForm is what a form can send: a record, and what belongs to it.
const maxForm = 2 << 20

// ServeHTTP implements http.Handler.
func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	setSecurityHeaders(w.Header())
	if problem := s.refusal(r); problem != "" {
		s.problem(w, http.StatusForbidden, "The console is closed here", problem)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, maxForm)
	s.all.ServeHTTP(w, r)
}

// setSecurityHeaders restricts a page to the resources of this node, and forbids framing and caching.
func setSecurityHeaders(header http.Header) {
	header.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; script-src 'self'; "+
		"img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; "+
		"require-trusted-types-for 'script'; trusted-types chronik")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("X-Frame-Options", "DENY")
	header.Set("Referrer-Policy", "same-origin") // not less: forms would not say where they come from
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("Cache-Control", "no-store")
}

// requestTimeout limits how long a page waits for the cluster. It is below the HTTP listener's write timeout.
const requestTimeout = 20 * time.Second

// userKey is the context key of the authenticated console.Person.
type userKey struct{}

// requireLogin passes authenticated requests to the pages, and redirects the others to the login page.
func (s *site) requireLogin(w http.ResponseWriter, r *http.Request) {
	who, ok := s.authenticate(r)
	if !ok {
		s.redirectToLogin(w, r)
		return
	}
	s.pages.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), userKey{}, who)))
}

func (s *site) missing(w http.ResponseWriter, r *http.Request) {
	v := s.pageRequest(r.Context(), r)
	v.fail(w, notFound("There is no page %s.", r.URL.Path))
}
