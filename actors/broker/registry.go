package broker

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/login/tlsfiles"
	"github.com/chronik-go/chronik/actors/metadata/image/acl"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/registry/access"
	"github.com/chronik-go/chronik/actors/ops/registry/server"
	"github.com/chronik-go/chronik/actors/registry"
	"github.com/chronik-go/chronik/actors/registry/rest"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/schema"
)

// The names of the schema registry's actors.
const (
	nameRegistry     = "registry"
	nameRegistryLog  = "registrylog"
	nameRegistryHTTP = "registryhttp"
)

// schemaRegistry has the parts of the schema registry that outlive restarts of its actors. Other goroutines
// may use all fields but listener and started.
type schemaRegistry struct {
	store  *registry.Store
	access *access.Control
	api    http.Handler // The listener and the console share it, and so they share its bounds.
	scheme string
	bound  atomic.Pointer[server.Bound] // nil until the listener has reported

	listener server.Options
	started  bool
}

// prepareRegistry creates the schema registry's store and handler, if the registry is on.
func (a *Actor) prepareRegistry(c *kit.Context) (err error) {
	settings, env := &a.options.Config.Registry, a.shared.Env
	if !settings.IsOn() {
		return nil
	}
	r := &schemaRegistry{store: registry.NewStore(a.system, c.Self().Child(nameRegistry)), scheme: "http://"}
	env.Schemas, env.RegistryURL = r.store, r.url
	r.store.Meter(a.options.registry)
	if r.access, err = a.newRegistryAccess(); err != nil {
		return err
	}
	r.api = rest.Handler(rest.Options{
		Store: r.store, Authenticate: r.authenticate, Compatibility: schema.Level(settings.Compatibility),
		Limits: schema.Limits{
			Bytes: int(settings.SchemaBytes), Depth: int(settings.SchemaDepth), References: int(settings.References),
		},
		ClusterID: func() string { return env.Image().ClusterID() }, Log: a.options.Log,
	})
	requests := promauto.With(a.options.registry).NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_registry_requests_total", Help: "HTTP requests to the schema registry, by status code.",
	}, []string{"code"})
	host, _, _ := net.SplitHostPort(settings.Bind) // The configuration is complete.
	r.listener = server.Options{
		Address: settings.Bind, BindHost: host, MaxConnections: int(settings.Connections),
		Handler: promhttp.InstrumentHandlerCounter(requests, r.api),
		Listen:  a.options.listen(), Owner: c.Self(), Log: a.options.Log,
	}
	if settings.TLS.Cert != "" {
		reloader, err := a.watchCertificate(tlsfiles.Registry(&a.options.Config))
		if err != nil {
			return fmt.Errorf("[registry.tls]: %w", err)
		}
		r.listener.TLS, r.scheme = reloader.Server(), "https://"
	}
	a.schemas = r
	a.report.schemas.Store(r)
	return nil
}

// startRegistry spawns the registry's actors once, and reports whether startup can go on. It runs when the
// metadata has caught up, because an older image could lack the topic or an ACL.
func (a *Actor) startRegistry(c *kit.Context) bool {
	r := a.schemas
	if r == nil {
		return true
	}
	if !r.started {
		r.started = true
		a.startRegistryLog(c)
		a.spawn(c, nameRegistry)
		a.spawn(c, nameRegistryHTTP)
	}
	return r.bound.Load() != nil || a.options.Transport != nil
}

func (a *Actor) startRegistryLog(c *kit.Context) {
	if !a.servesRegistryLog && a.phase <= serving {
		a.servesRegistryLog = true
		a.spawn(c, nameRegistryLog)
	}
}

func (a *Actor) spawnRegistryActor(c *kit.Context, name string) {
	switch {
	case name == nameRegistry:
		c.Spawn(name, registry.Spec(a.registryOptions(c)))
	case name == nameRegistryLog:
		c.Spawn(name, registry.LogServerSpec(a.registryOptions(c)))
	case a.options.Transport == nil: // A simulation cannot have the goroutines of an HTTP server.
		c.Spawn(name, server.Spec(a.schemas.listener))
	}
}

func (a *Actor) registryOptions(c *kit.Context) registry.Options {
	settings, env := &a.options.Config, a.shared.Env
	options := registry.Options{
		Node: env.NodeID, Store: env.Schemas, Image: env.Image, Static: env.Settings.Static,
		Replicas: env.Replicas, Leaders: env.Leaders, Metadata: env.Metadata, DiskLow: env.Disk.Low,
		LogServer: c.Self().Child(nameRegistryLog), Log: a.options.Log,
		// JSON needs up to six bytes for a character of a schema. A batch also has to fit the queue of a link.
		MaxMessageBytes: int64(min(6*settings.Registry.SchemaBytes+10<<20, settings.Limits.PeerQueue/2)),
	}
	if a.cluster != nil {
		options.Links = a.cluster.peers
	}
	return options
}

// onRegistryCall forwards a call of another node's registry. This node may lead the registry's topic although
// its own registry is off.
func (a *Actor) onRegistryCall(c *kit.Context, m link.Incoming) {
	a.startRegistryLog(c)
	c.Self().Child(nameRegistryLog).Tell(m)
}

// onRegistryBound handles the report of the registry's listener. An error is fatal only during startup.
func (a *Actor) onRegistryBound(c *kit.Context, m server.Bound) {
	a.schemas.bound.Store(&m)
	switch {
	case m.Err == nil:
		a.schemas.listener.Address = m.Addr.String() // A new listener keeps the port that clients know.
		c.Log().Info().Str("url", a.schemas.url()).Msg("schema registry is listening")
		a.serve(c)
	case a.phase < serving:
		a.onFatal(c, m.Err)
	default:
		c.Log().Error().Err(m.Err).Msg("schema registry has no listener until the node restarts")
	}
}

// registryTransport returns a transport that calls the registry in this process for an authenticated
// principal, or nil if the registry is off. Any goroutine may call it.
func (a *Actor) registryTransport(principal string, groups acl.Groups, host string) http.RoundTripper {
	r := a.report.schemas.Load()
	if r == nil {
		return nil
	}
	as := authenticateFunc(r.access.As(principal, groups, host))
	return admin.HandlerTransport{Handler: http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		r.api.ServeHTTP(w, request.WithContext(context.WithValue(request.Context(), authenticateKey{}, as)))
	})}
}

type (
	authenticateFunc func(http.ResponseWriter, *http.Request) (rest.Caller, bool)
	authenticateKey  struct{} // the context key of the authenticateFunc of an in-process request
)

func (r *schemaRegistry) authenticate(w http.ResponseWriter, request *http.Request) (rest.Caller, bool) {
	if as, inProcess := request.Context().Value(authenticateKey{}).(authenticateFunc); inProcess {
		return as(w, request)
	}
	return r.access.Authenticate(w, request)
}

// url returns where the listener is bound, or "" if it is not. The receiver may be nil.
func (r *schemaRegistry) url() string {
	if r == nil {
		return ""
	}
	if bound := r.bound.Load(); bound != nil && bound.Err == nil {
		return r.scheme + bound.Addr.String()
	}
	return ""
}

// status returns nil if the receiver is nil.
func (r *schemaRegistry) status(node int32) *admin.RegistryStatus {
	if r == nil {
		return nil
	}
	found := r.store.Status()
	if bound := r.bound.Load(); bound != nil && bound.Err != nil {
		found.Ready, found.Problem = false, fmt.Sprintf("node %d needs a restart: %v", node, bound.Err)
	}
	return &admin.RegistryStatus{
		URL: r.url(), Ready: found.Ready, Problem: found.Problem,
		Subjects: found.Counts.Subjects, Versions: found.Counts.Versions, Schemas: found.Counts.Schemas,
	}
}
