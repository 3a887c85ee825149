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
	"github.com/chronik-go/chronik/actors/registry/catalog"
	"github.com/chronik-go/chronik/actors/registry/rest"
	"github.com/chronik-go/chronik/internal/schema"
	"github.com/chronik-go/chronik/raftactor/link"
)

// schemaRegistry has the parts of the schema registry that outlive restarts of its actors. Other goroutines
// may use all fields but listener.
type schemaRegistry struct {
	store  *registry.Store
	access *access.Control
	api    http.Handler // The listener and the console share it, and so they share its bounds.
	scheme string
	bound  atomic.Pointer[server.Bound] // nil until the listener has reported

	listener server.Options
}

// prepareRegistry creates the schema registry's store and handler, if the registry is on.
func (r *resources) prepareRegistry(common admin.Access) (err error) {
	settings, env := &r.options.Config.Registry, r.shared.Env
	if !settings.IsOn() {
		return nil
	}
	s := &schemaRegistry{store: registry.NewStore(r.system, r.child(nameRegistry)), scheme: "http://"}
	env.Schemas, env.RegistryURL = s.store, s.url
	s.store.Meter(r.options.registry)
	if s.access, err = r.security.newRegistryAccess(common); err != nil {
		return err
	}
	build := admin.ReadBuild()
	s.api = rest.Handler(rest.Options{
		Store: s.store, Authenticate: s.authenticate, Version: build.Version, Commit: build.Revision,
		Compatibility: func() schema.Level { return schema.Level(r.policy.Config().Registry.Compatibility) },
		Limits: schema.Limits{
			Bytes: int(settings.SchemaBytes), Depth: int(settings.SchemaDepth), References: int(settings.References),
		},
		ParserBytes: r.budgets.memory.cache,
		Admit: func(records []catalog.Record, isNew bool) error {
			return registry.Admit(r.budgets.account, records, isNew)
		},
		ClusterID: func() string { return env.Image().ClusterID() }, Log: r.options.Log,
	})
	requests := promauto.With(r.options.registry).NewCounterVec(prometheus.CounterOpts{
		Name: "chronik_registry_requests_total", Help: "HTTP requests to the schema registry, by status code.",
	}, []string{"code"})
	host, _, _ := net.SplitHostPort(settings.Bind) // The configuration is complete.
	s.listener = server.Options{
		Address: settings.Bind, BindHost: host, MaxConnections: int(settings.Connections),
		Handler: promhttp.InstrumentHandlerCounter(requests, s.api),
		Listen:  r.options.listen(), Owner: r.root, Log: r.options.Log,
	}
	if settings.TLS.Cert != "" {
		if s.listener.TLS, err = r.security.serverTLS(tlsfiles.Registry(&r.options.Config)); err != nil {
			return fmt.Errorf("[registry.tls]: %w", err)
		}
		s.scheme = "https://"
	}
	if r.options.Config.Admin.Registry.URL == "" {
		r.security.consoleRegistry.BuiltIn = s.transport
	}
	r.schemas, r.report.Registry, r.report.Schemas = s, s.status, s.store.Footprint
	return nil
}

func (r *resources) registrySpec() kit.Spec     { return registry.Spec(r.registryOptions()) }
func (r *resources) registryLogSpec() kit.Spec  { return registry.LogServerSpec(r.registryOptions()) }
func (r *resources) registryHTTPSpec() kit.Spec { return server.Spec(r.schemas.listener) }

func (r *resources) registryOptions() registry.Options {
	settings, env := &r.options.Config, r.shared.Env
	return registry.Options{
		Node: env.NodeID, Store: env.Schemas, Image: env.Image, Static: env.Settings.Static,
		Replicas: env.Replicas, Leaders: env.Leaders, Metadata: env.Metadata,
		LogServer: r.child(nameRegistryLog), Links: r.links(), Log: r.options.Log,
		CacheBytes: r.budgets.memory.cache,
		// JSON needs up to six bytes for a character of a schema. A batch also has to fit the queue of a link.
		MaxMessageBytes: int64(min(6*settings.Registry.SchemaBytes+10<<20, settings.Limits.PeerQueue/2)),
	}
}

// onRegistryCall forwards a call of another node's registry. This node may lead the registry's topic although
// its own registry is off.
func (a *Actor) onRegistryCall(c *kit.Context, m link.Incoming) {
	if child := a.children.named(nameRegistryLog); !child.started && a.phase <= serving {
		a.maybeFail(c, children{child}.spawn(c))
	}
	c.Self().Child(nameRegistryLog).Forward(m, m.ReplyTo)
}

// onRegistryBound handles the report of the registry's listener. An error is fatal only during startup.
func (a *Actor) onRegistryBound(c *kit.Context, m server.Bound) {
	a.node.schemas.bound.Store(&m)
	switch {
	case m.Err == nil:
		a.node.schemas.listener.Address = m.Addr.String() // A new listener keeps the port that clients know.
		c.Log().Info().Str("url", a.node.schemas.url()).Msg("schema registry is listening")
		if a.phase == binding {
			a.serve(c)
		}
	case a.phase < serving:
		a.onFatal(c, m.Err)
	default:
		c.Log().Error().Err(m.Err).Msg("schema registry has no listener until the node restarts")
	}
}

// transport returns a transport that calls the registry in this process for an authenticated principal.
func (r *schemaRegistry) transport(principal string, groups acl.Groups, host string) http.RoundTripper {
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

func (r *schemaRegistry) status(node int32) *admin.RegistryStatus {
	found := r.store.Status()
	if bound := r.bound.Load(); bound != nil && bound.Err != nil {
		found.Ready, found.Problem = false, fmt.Sprintf("node %d needs a restart: %v", node, bound.Err)
	}
	return &admin.RegistryStatus{
		URL: r.url(), Ready: found.Ready, Problem: found.Problem,
		Subjects: found.Counts.Subjects, Versions: found.Counts.Versions, Schemas: found.Counts.Schemas,
	}
}
