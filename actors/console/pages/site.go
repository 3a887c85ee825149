package pages

import (
	"context"
	"net/http"
	"time"

	"github.com/chronik-go/chronik/actors/console"
)

// site is the console of one node.
type site struct {
	host     *console.Host
	ctx      context.Context // ends with the node
	end      context.CancelFunc
	sessions *sessions
	states   stateCipher
	people   *people
	audience *audience
	traces   *traces
	watch    watch
	removals removals
	pages    *http.ServeMux
	all      http.Handler
}

// New returns the console of a node: see broker.Options.
func New(host *console.Host) console.Pages {
	s := &site{host: host, sessions: newSessions(host), traces: newTraces(), pages: http.NewServeMux()}
	s.ctx, s.end = context.WithCancel(context.Background())
	s.states = newStateCipher()
	s.people = newPeople(host)
	s.audience = newAudience(s)
	for _, one := range known {
		s.pages.HandleFunc("GET "+one.path, s.look(one))
		s.pages.HandleFunc("POST "+one.path, s.act(one))
	}
	s.pages.HandleFunc("/", s.missing)

	public := http.NewServeMux()
	public.Handle("GET /static/", files)
	public.HandleFunc("GET /login", s.showLogin)
	public.HandleFunc("POST /login", s.logIn)
	public.HandleFunc("POST /logout", s.logOut)
	s.handleSignOns(public)
	public.HandleFunc("/", s.enter)
	protection := http.NewCrossOriginProtection()
	if host.URL != "" { // A proxy may replace the Host header, which the Origin of a form is compared with.
		if err := protection.AddTrustedOrigin(host.URL); err != nil {
			host.Log.Error().Err(err).Msg("the address of the console is no origin")
		}
	}
	s.all = protection.Handler(public)
	return s
}

// Close ends what goes on for people.
func (s *site) Close() {
	s.end()
	s.people.close()
}

// mostForm is what a form can send: a record, and what belongs to it.
const mostForm = 2 << 20

// ServeHTTP implements http.Handler.
func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protect(w.Header())
	if problem := s.refusal(r); problem != "" {
		s.problem(w, http.StatusForbidden, "The console is closed here", problem)
		return
	}
	r.Body = http.MaxBytesReader(w, r.Body, mostForm)
	s.all.ServeHTTP(w, r)
}

// protect tells browsers what a page may do: show what this node serves, and nothing else.
func protect(header http.Header) {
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

// patience bounds how long a page waits for the cluster, below the time that the HTTP listener gives it.
const patience = 20 * time.Second

// visitor is the key of who asks in the context of a request.
type visitor struct{}

// enter passes on those who have logged in.
func (s *site) enter(w http.ResponseWriter, r *http.Request) {
	who, ok := s.whoIs(r)
	if !ok {
		s.toLogin(w, r)
		return
	}
	s.pages.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), visitor{}, who)))
}

func (s *site) missing(w http.ResponseWriter, r *http.Request) {
	v := s.visit(r.Context(), r)
	v.fail(w, notFound("There is no page %s.", r.URL.Path))
}
