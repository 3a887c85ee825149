package admin

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// withPages sends the requests that match no route to the console, which has its own authentication and CSRF
// protection. A request for / that does not accept HTML still gets the list of routes.
func withPages(routes, pages http.Handler) http.Handler {
	if pages == nil {
		return routes
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isRoute(r) {
			routes.ServeHTTP(w, r)
		} else {
			pages.ServeHTTP(w, r)
		}
	})
}

func isRoute(r *http.Request) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	switch first {
	case "metrics", "healthz", "readyz", "admin", "debug":
		return true
	case "":
		accepts, reads := r.Header.Get("Accept"), r.Method == http.MethodGet || r.Method == http.MethodHead
		return reads && !strings.Contains(accepts, "text/html") &&
			!strings.Contains(accepts, "text/event-stream")
	}
	return false
}

// ConsoleTransport returns a transport to the routes of a node, for the console of this one. The console has
// authenticated the principal, who is at the address from (HOST:PORT). The route table authorizes it.
func ConsoleTransport(
	routes http.Handler, node int32, principal string, groups acl.Groups, from string,
) http.RoundTripper {
	who := caller{source: fromConsole}
	who.Principal, who.Groups, who.Host, who.Listener = principal, groups, hostOf(from), listenerName
	return consoleTransport{routes: routes, node: node, who: who}
}

// Optional marks the requests that ConsoleTransport sends with ctx as not explicitly made by the user. Their
// denials are not audited.
func Optional(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

type optionalKey struct{}

type consoleTransport struct {
	routes http.Handler // of this node, which relays requests for others
	node   int32
	who    caller
}

// RoundTrip implements http.RoundTripper.
func (i consoleTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	i.who.optional = request.Context().Value(optionalKey{}) != nil
	asked := request.Clone(context.WithValue(request.Context(), callerKey{}, i.who))
	if query := asked.URL.Query(); !query.Has(nodeParameter) { // routes that are not relayed ignore it
		query.Set(nodeParameter, strconv.Itoa(int(i.node)))
		asked.URL.RawQuery = query.Encode()
	}
	return HandlerTransport{i.routes}.RoundTrip(asked)
}

// HandlerTransport serves requests with a handler in this process, whatever the host of their URL is.
type HandlerTransport struct{ Handler http.Handler }

// RoundTrip implements http.RoundTripper.
func (t HandlerTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	asked := request.Clone(request.Context())
	if asked.Body == nil {
		asked.Body = http.NoBody
	}
	defer asked.Body.Close()
	answer := &bufferedResponse{header: http.Header{}, status: http.StatusOK}
	if err := t.serve(answer, asked); err != nil {
		return nil, err
	}
	if answer.cut {
		return nil, errResponseTooLarge
	}
	return &http.Response{
		StatusCode: answer.status, ProtoMajor: 1, ProtoMinor: 1, Header: answer.header, Request: request,
		Body: io.NopCloser(&answer.body), ContentLength: int64(answer.body.Len()),
	}, nil
}

// serve calls the handler and turns a panic into an error, as net/http would: the caller may run on a
// goroutine that does not recover.
func (t HandlerTransport) serve(answer *bufferedResponse, asked *http.Request) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%s has failed: %v", asked.URL.Path, reason)
		}
	}()
	t.Handler.ServeHTTP(answer, asked)
	return nil
}
