package admin

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/frontend/requestfault"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/internal/events"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configures the HTTP listener. Its functions must be safe for concurrent use.
type Options struct {
	Address  string      // HOST:PORT; port 0 takes a free one
	TLS      *tls.Config // nil: plain HTTP
	BindHost string      // the host of Address as it is configured, under which local callers may ask
	APIKey   string      // opens every route, and ends the trust in local callers; may be empty
	Access   Access
	Pprof    bool
	Gatherer prometheus.Gatherer
	// Kafka writes the metrics of topics and groups as text for Prometheus; nil: they are not served.
	Kafka func(ctx context.Context, to io.Writer) error
	Ready func() error // nil when Kafka clients are served, producers too, else the reason
	// Live returns an error if the node needs a restart. It may be nil.
	Live func() error
	// CanStop returns an error while the node should wait for other nodes before it stops. It may be nil.
	CanStop func(context.Context, StopQuery) error
	// Kill closes the selected connections and returns them. If it is nil, the route is not served.
	Kill func(context.Context, KillClients) ([]Client, error)
	// Mirrors carries out a request of actors/ops/mirror/api. If it is nil, the routes are not served.
	Mirrors func(ctx context.Context, request any) (any, error)
	// Scrub and StartScrub serve /admin/scrub. They are both nil, or none is.
	Scrub      func() ScrubReport
	StartScrub func()

	Status  func() Status
	Cluster func() ClusterStatus // nil: nothing is known of other nodes
	Strays  func() int           // may be nil; see Status.Strays
	Clients func() []Client      // open connections; nil: they are not shown
	Config  func() NodeConfig    // without secrets; nil: it is not shown
	Recent  func() []byte        // the last lines of the log; nil: they are not shown
	// Events reads those of all nodes, as far as a caller may describe their subjects. nil: they are not shown.
	Events func(context.Context, events.Query, func(acl.Resource) bool) events.Report
	// Plan and Node ask the controller; see ErrUnavailable. If one is nil, its route is not served.
	Plan func(context.Context) (Plan, error)
	Node func(ctx context.Context, id int32) (NodeProgress, error)
	// Change performs a change such as AddNode, RemoveNode, Maintenance or Rebalance, on whichever node is
	// responsible. It returns ErrUnderWay if the change continues in the background, or the reason why it is
	// not possible. The same change may be requested again. If Change is nil, its routes are not served.
	Change func(ctx context.Context, change Change) error
	// Check returns why Change would refuse a change. It may be nil.
	Check func(Change) error
	// Settings, ChangeSetting and Expiring serve /admin/settings. They are all nil, or none is.
	Settings      func() (ClusterSettings, error)
	ChangeSetting func(context.Context, ChangeSetting, CallerAccess) (SettingChanged, error)
	Expiring      func(context.Context, Retention) Expiring
	// Job starts a job such as a Backup or a Restore, or looks up a JobNumber, and does not wait for the job.
	// The error says why there is no job, or why it has failed. If Job is nil, its routes are not served.
	Job func(ctx context.Context, request any) (Job, error)
	// Audit records the caller and the outcome of a change in the audit log. It may be nil.
	Audit func(by Caller, text AuditText, err error)
	// Link returns the peer link over which requests are relayed to a node. It is nil if there are no peers.
	Link func(node int32) kit.Address
	// Pages is the console, which serves every path that has no route. It may be nil.
	Pages http.Handler
	// Tree returns the live actors and the time; nil: they are not shown.
	Tree func() ([]kit.Node, time.Time)
	// Faults is the fault injector behind /admin/faults. If it is nil, those routes are not served.
	Faults *kit.Faults
	// RequestFaults is the set behind /admin/faults/requests. If it is nil, those routes refuse all requests.
	RequestFaults *requestfault.Set
	// Clock is the clock that /admin/clock shifts. If it is nil, that route is not served.
	Clock *kit.SetClock
	// Listen opens the address; nil: TCP.
	Listen func(ctx context.Context, network, address string) (net.Listener, error)
	Owner  kit.Address // told Opened or Failed
	Log    zerolog.Logger
}

// Spec returns the specification for spawning the admin actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		New:  func() kit.Actor { return newServer(options) },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// server is the actor.
type server struct {
	options  Options
	handler  http.Handler // of the route table, without the console
	listener *Listener
	queued   chan struct{} // semaphore for the relayed requests that are queued or running
	relaying chan struct{} // semaphore for the relayed requests that are running
}

func newServer(options Options) *server {
	s := &server{
		options: options,
		handler: Routes(options),
		queued:  make(chan struct{}, maxQueuedRelays), relaying: make(chan struct{}, maxRunningRelays),
	}
	s.listener = NewListener(ListenerOptions{
		Name: "HTTP listener", Setting: "bind.metrics", Address: options.Address, BindHost: options.BindHost,
		TLS: options.TLS, MaxConnections: maxConnections, Listen: options.Listen, Report: s.report,
		Handler: withPages(s.handler, options.Access.requireTLS(options.Pages)),
	})
	return s
}

// Receive implements kit.Actor.
func (s *server) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case link.Incoming:
		s.onIncoming(m)
	default:
		s.listener.Receive(c)
	}
}

func (s *server) report(addr net.Addr, err error) {
	if err != nil {
		s.options.Owner.Tell(Failed{Err: err})
		return
	}
	s.options.Owner.Tell(Opened{Addr: addr})
}
