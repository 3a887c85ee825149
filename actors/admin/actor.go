package admin

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/link"
)

// Options configures the HTTP listener. Its functions must be safe for concurrent use.
type Options struct {
	Address  string      // HOST:PORT; port 0 takes a free one
	TLS      *tls.Config // nil: plain HTTP
	BindHost string      // the host of Address as it is configured, under which local callers may ask
	APIKey   string      // opens every route, and ends the trust in local callers; may be empty
	Access   Access
	Warnings []string // for Status.Warnings
	Pprof    bool
	Gatherer prometheus.Gatherer
	// Kafka writes the metrics of topics and groups as text for Prometheus; nil: they are not served.
	Kafka func(ctx context.Context, to io.Writer) error
	Ready func() error // nil when Kafka clients are served, producers too, else the reason
	// Kill closes the selected connections and returns them. If it is nil, the route is not served.
	Kill func(context.Context, KillClients) ([]Client, error)

	Status  func() Status
	Cluster func() ClusterStatus // nil: nothing is known of other nodes
	Clients func() []Client      // open connections; nil: they are not shown
	Config  func() NodeConfig    // without secrets; nil: it is not shown
	Recent  func() []byte        // the last lines of the log; nil: they are not shown
	// Plan and Node ask the controller; see ErrUnavailable. If one is nil, its route is not served.
	Plan func(context.Context) (Plan, error)
	Node func(ctx context.Context, id int32) (NodeProgress, error)
	// Change performs a change such as AddNode, RemoveNode, Maintenance or Rebalance, on whichever node is
	// responsible. It returns ErrUnderWay if the change continues in the background, or the reason why it is
	// not possible. The same change may be requested again. If Change is nil, its routes are not served.
	Change func(ctx context.Context, change any) error
	// Job starts a job such as a Backup or a Restore, or looks up a JobNumber, and does not wait for the job.
	// The error says why there is no job, or why it has failed. If Job is nil, its routes are not served.
	Job func(ctx context.Context, request any) (Job, error)
	// Audit records the caller and the outcome of a change in the audit log. It may be nil.
	Audit func(by Caller, change any, err error)
	// Link returns the peer link over which requests are relayed to a node. It is nil if there are no peers.
	Link func(node int32) kit.Address
	// Pages is the console, which serves every path that has no route. It may be nil.
	Pages http.Handler
	// Tree returns the live actors and the time; nil: they are not shown.
	Tree func() ([]kit.Node, time.Time)
	// Faults is the fault injector behind /admin/faults. If it is nil, those routes are not served.
	Faults *kit.Faults
	// Clock is the clock that /admin/clock shifts. If it is nil, that route is not served.
	Clock *kit.SetClock
	// Listen opens the address; nil: TCP.
	Listen func(ctx context.Context, network, address string) (net.Listener, error)
	Owner  kit.Address // told Opened or Failed
	Log    zerolog.Logger
}

// Spec returns the specification for spawning the admin actor.
func Spec(options Options) kit.Spec {
	return kit.Spec{New: func() kit.Actor { return newServer(options) }, Log: &options.Log}
}

// server is the actor.
type server struct {
	options    Options
	handler    http.Handler  // of the route table, without the console
	listener   net.Listener  // nil while nothing is open; kept from the first moment on: no failure leaks it
	http       *http.Server  // nil until it serves
	generation int           // numbers the listeners, so that the end of an earlier one is ignored
	queued     chan struct{} // semaphore for the relayed requests that are queued or running
	relaying   chan struct{} // semaphore for the relayed requests that are running
	restarts   kit.Restarts
}

func newServer(options Options) *server {
	if options.Listen == nil {
		options.Listen = (&net.ListenConfig{}).Listen
	}
	return &server{
		options: options,
		handler: newHandler(options),
		queued:  make(chan struct{}, maxQueuedRelays), relaying: make(chan struct{}, maxRunningRelays),
		restarts: kit.Restarts{Limit: 5, Within: time.Minute, Min: 50 * time.Millisecond, Max: 5 * time.Second},
	}
}

// Receive implements kit.Actor.
func (s *server) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		s.open(c)
	case reopen:
		s.open(c)
	case served:
		s.onServed(c, m)
	case link.Incoming:
		s.onIncoming(m)
	case kit.Stopping:
		s.close(c)
	}
}

// open binds the address and starts the server goroutine. A failure to bind is taken as permanent: the owner
// gets Failed, and there is no retry.
func (s *server) open(c *kit.Context) {
	listener, err := s.options.Listen(context.Background(), "tcp", s.options.Address)
	if err != nil {
		s.options.Owner.Tell(Failed{Err: listenError(s.options.Address, err)})
		return
	}
	s.listener = listener
	s.generation++
	s.http = newHTTPServer(withPages(s.handler, s.options.Access.requireTLS(s.options.Pages)), c.Log())
	base := context.WithValue(context.Background(), bindHostKey{}, s.options.BindHost)
	s.http.BaseContext = func(net.Listener) context.Context { return base }
	limited := bound(listener)
	s.http.ConnState = limited.trackState
	go serve(s.http, encrypted(limited, s.options.TLS), c.Self(), s.generation)
	s.options.Owner.Tell(Opened{Addr: listener.Addr()})
}

func (s *server) onServed(c *kit.Context, m served) {
	if m.generation != s.generation || errors.Is(m.err, http.ErrServerClosed) {
		return
	}
	s.close(c)
	wait, again := s.restarts.Failed(c.Now())
	if !again {
		s.options.Owner.Tell(Failed{Err: fmt.Errorf("HTTP listener on %s: %w", s.options.Address, m.err)})
		return
	}
	c.Log().Warn().Err(m.err).Dur("again_in", wait).Msg("HTTP listener failed; reopening it")
	c.After(wait, reopen{})
}

// close cuts open requests: scrapers retry, and draining would take time.
func (s *server) close(c *kit.Context) {
	if s.http != nil {
		if err := s.http.Close(); err != nil {
			c.Log().Debug().Err(err).Msg("closing the HTTP listener")
		}
	}
	if s.listener != nil {
		_ = s.listener.Close() // the server has closed it, unless it had not begun to serve
	}
	s.http, s.listener = nil, nil
}
