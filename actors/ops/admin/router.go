package admin

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/metadata/image/acl"
)

// Routes returns the handler of the route table. Callers in this process reach it by ConsoleTransport.
func Routes(options Options) http.Handler { return newRouter(options, table) }

// newRouter puts the permission check before each route. It panics if a route declares no permission.
func newRouter(options Options, routes []Route) http.Handler {
	if options.Audit == nil {
		options.Audit = func(Caller, AuditText, error) {}
	}
	options.Access.pending = new(pendingLogins)
	options.Access.restore = new(atomic.Pointer[restoreAccess])
	mux := http.NewServeMux()
	for _, one := range routes {
		if one.Operation < acl.Read || one.Exposure != Protected && !one.reads() {
			panic("BUG: got route " + one.Pattern + " without a permission, or a public one that is no GET")
		}
		mux.Handle(one.Pattern, options.serveRoute(one))
	}
	// A page of another site must not use the browser's address, cached password or certificate.
	return http.NewCrossOriginProtection().Handler(mux)
}

func (r Route) reads() bool { return strings.HasPrefix(r.Pattern, "GET ") }

// serveRoute authorizes a request, and then answers or relays it. A route that is disabled here is relayed
// all the same, since the other node may have it enabled.
func (o *Options) serveRoute(route Route) http.HandlerFunc {
	handler := http.NotFound
	if route.enabled == nil || route.enabled(*o) {
		handler = route.handler(*o)
	}
	relayable := route.relay || route.reads()
	return func(w http.ResponseWriter, r *http.Request) {
		o := o.current()
		if callerOf(r).source == fromPeer {
			if relayable {
				handler(w, r)
			} else {
				http.Error(w, route.Pattern+" cannot be relayed", http.StatusMethodNotAllowed)
			}
			return
		}
		relay := relayable && r.URL.Query().Get(nodeParameter) != ""
		if !relay && o.pollsOwnRestore(r) {
			handler(w, r)
			return
		}
		who, refused := o.authorize(r, route, relay)
		if refused != nil && (relay || !o.pollsRestore(r, route)) {
			o.refuse(w, route, who, refused)
			return
		}
		if r = r.WithContext(context.WithValue(r.Context(), callerKey{}, who)); relay {
			o.relay(w, r, handler)
		} else {
			handler(w, r)
		}
	}
}
