package admin

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/pprof"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// health is what GET /admin/health shows.
type health struct {
	Status string `json:"status"` // "healthy", "starting" or "disk full"
	NodeID int32  `json:"node_id"`
	Reason string `json:"reason,omitempty"`
}

// APIKeyHeader carries the configured key in calls that change something.
const APIKeyHeader = "X-API-Key"

// newHandler returns the handler for all routes.
func newHandler(options Options) http.Handler {
	if options.Note == nil {
		options.Note = func(Asker, any, error) {}
	}
	do := changer{do: options.Change, note: options.Note}
	mux := http.NewServeMux()
	scrapes := promhttp.HandlerOpts{MaxRequestsInFlight: mostScrapes}
	mux.HandleFunc("GET /{$}", index(options.Pprof))
	mux.Handle("GET /metrics", promhttp.HandlerFor(options.Gatherer, scrapes))
	if options.Kafka != nil {
		mux.Handle("GET /metrics/kafka", kafkaMetrics(options.Kafka))
	}
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") })
	mux.HandleFunc("GET /readyz", readyz(options))
	mux.HandleFunc("GET /admin/health", adminHealth(options))
	mux.HandleFunc("GET /admin/status", adminStatus(options))
	if options.Clients != nil {
		mux.HandleFunc("GET /admin/clients", listClients(options))
	}
	if options.Recent != nil {
		mux.HandleFunc("GET /admin/log", recentLog(options))
	}
	if options.Tree != nil {
		mux.HandleFunc("GET /admin/tree", adminTree(options))
	}
	if options.Faults != nil {
		mux.HandleFunc("GET /admin/faults", listFaults(options.Faults))
		mux.HandleFunc("POST /admin/faults", addFault(options.Faults))
		mux.HandleFunc("DELETE /admin/faults", clearFaults(options.Faults))
	}
	if options.Clock != nil {
		mux.HandleFunc("POST /admin/clock", jumpClock(options.Clock))
	}
	if options.Change != nil {
		mux.HandleFunc("POST /admin/add-node", addNode(do))
		mux.HandleFunc("POST /admin/remove-node", removeNode(do))
		mux.HandleFunc("POST /admin/rebalance", rebalance(do))
		mux.HandleFunc("POST /admin/raise-copies", raiseCopies(do))
		mux.HandleFunc("POST /admin/found", found(do))
	}
	if options.Job != nil {
		routeJobs(mux, options)
	}
	if options.Pprof {
		mux.HandleFunc("GET /debug/pprof/", pprof.Index)
		mux.HandleFunc("GET /debug/pprof/cmdline", pprof.Cmdline)
		mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
		mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
		mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	}
	// A page in a browser on this machine must not send requests in the name of its user.
	return guard(options, http.NewCrossOriginProtection().Handler(relay(options, mux)))
}

func index(profiles bool) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "chronik\n\n/metrics\n/metrics/kafka\n/healthz\n/readyz\n"+
			"/admin/health\n/admin/status\n/admin/clients\n/admin/log\n/admin/tree\n")
		if profiles {
			fmt.Fprintln(w, "/debug/pprof/")
		}
	}
}

func adminHealth(options Options) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		node := options.Status()
		answer, status := health{Status: "healthy", NodeID: node.NodeID}, http.StatusOK
		if err := options.Ready(); err != nil {
			answer.Status, answer.Reason, status = "starting", err.Error(), http.StatusServiceUnavailable
			if node.Disk.Full {
				answer.Status = "disk full"
			}
		}
		writeJSON(w, status, answer)
	}
}

func adminStatus(options Options) http.HandlerFunc {
	build := ReadBuild()
	return func(w http.ResponseWriter, _ *http.Request) {
		answer := options.Status()
		answer.Build, answer.Ready = build, true
		if err := options.Ready(); err != nil {
			answer.Ready, answer.NotReady = false, err.Error()
		}
		if options.Cluster != nil {
			answer.ClusterStatus = options.Cluster()
		}
		answer.Problems = answer.findProblems()
		writeJSON(w, http.StatusOK, answer)
	}
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(value) // fails only when the client has gone
}

// guard lets calls that change something pass only from those who may.
func guard(options Options, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		reads := r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == http.MethodOptions
		if reads || options.mayChange(w, r) {
			next.ServeHTTP(w, r)
		}
	})
}

// mayChange tells whether a call has the configured key, or, when none is configured, comes from loopback;
// else it answers the call. With a key configured, loopback needs it too: a proxy on this machine speaks for
// anybody. What another node passes on was checked there.
func (o *Options) mayChange(w http.ResponseWriter, r *http.Request) bool {
	switch key := o.APIKey; {
	case r.Context().Value(passedOn{}) != nil:
		return true
	case key == "" && !fromLoopback(r.RemoteAddr):
		http.Error(w, "without admin.api_key, this is accepted from this machine only", http.StatusForbidden)
	case key == "" && isForeign(r.Host):
		http.Error(w, strconv.Quote(r.Host)+" is not a name of this node; without admin.api_key, this is "+
			"accepted for its address, localhost or the machine's host name only", http.StatusForbidden)
	case key != "" && subtle.ConstantTimeCompare([]byte(r.Header.Get(APIKeyHeader)), []byte(key)) != 1:
		http.Error(w, "header "+APIKeyHeader+" does not match admin.api_key", http.StatusUnauthorized)
	default:
		return true
	}
	o.Note(askerOf(r), nil, ErrNotAllowed)
	return false
}

// ErrNotAllowed is what Options.Note gets for a call without the right to change something.
var ErrNotAllowed = errors.New("not allowed")

// Asker is who asks for a change.
type Asker struct {
	Host string // address, without the port
	User string // by Kafka's type and name, if it is known: people with a browser log in
}

func askerOf(r *http.Request) Asker {
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // the server has put it there
	user, _ := r.Context().Value(userOf{}).(string)
	return Asker{Host: host, User: user}
}

// userOf is the key of the user in the context of a request from inside.
type userOf struct{}

// isForeign tells whether a request names a host that cannot be this machine. A page in a browser on this
// machine may have pointed the name of its own server here, to pass for one of our pages.
func isForeign(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil || !strings.Contains(host, ".") {
		return false // no name of the world outside
	}
	own, err := os.Hostname()
	return err != nil || !strings.EqualFold(host, own)
}

func fromLoopback(remote string) bool {
	host, _, err := net.SplitHostPort(remote)
	if err != nil {
		return false
	}
	address, err := netip.ParseAddr(host)
	return err == nil && address.Unmap().IsLoopback()
}
