package broker

import (
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/tenants"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/partition/refetch"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/activity"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard/shardmetrics"
)

// Bounds that all partition logs of the node share.
const (
	maxOpenFiles  = 4096
	maxIndexBytes = 64 << 20
)

// resources has the state that the children of a node share, and that outlives their restarts. It connects
// its parts, and makes the specs of the children that need several of them. When a child runs is up to Actor.
type resources struct {
	clusterView
	system    *kit.System
	options   Options
	root      kit.Address
	fail      func(error) // tells the owner of the node that it has to stop; any goroutine may call it
	report    *report.Reporter
	changer   *changes.Changer
	eventLog  nodeEvents
	storage   nodeStorage
	listeners *kafkaListeners
	requests  interbroker.Sequence
	moves     *throttle.Adaptive  // the rates of moves, unless reconciler.move_rate is set
	produces  conn.LatencySampler // for the health monitor alone

	// These are set once the data directory is open.
	budgets      budgets
	security     *security
	peers        *link.Peers // nil on a standalone node
	health       *health.Monitor
	remote       remote
	coordinators coordinators
	telemetry    telemetry.Options
	refetch      kit.Spec // made only once, because that registers metrics
	shared       *conn.Shared
	schemas      *schemaRegistry // nil if the schema registry is off

	raft     net.Addr      // address of the peer listener; nil until it is bound
	http     net.Addr      // the same for the HTTP listener
	pages    console.Pages // nil without a console
	unexport func()        // removes the metrics from the host's registry; nil if they are not in it
}

func newResources(system *kit.System, options Options, fail func(error)) *resources {
	r := &resources{
		system: system, options: options, fail: onlyOnce(fail),
		clusterView: newClusterView(options.Config.NodeID), listeners: newKafkaListeners(&options.Config),
		moves: &throttle.Adaptive{Self: options.Config.NodeID, Max: int64(options.Config.Limits.CatchupRate)},
	}
	r.report = report.New(&options.Config, report.Sources{
		Now: system.Now, Current: r.current, Table: r.table, Leaders: r.leaders,
		Static: staticConfigs(options.Config), IsOffline: r.lost.Has, StartQueue: r.startQueue,
	})
	return r
}

func (r *resources) child(name string) kit.Address { return r.root.Child(name) }

// links returns peers as an interface, which is nil on a standalone node.
func (r *resources) links() link.Links {
	if r.peers == nil {
		return nil
	}
	return r.peers
}

func (r *resources) routes() health.Routes { return health.NewRoutes(r.self, r.health, r.peers) }

// prepare creates the state that the children share, once the data directory is open.
func (r *resources) prepare(c *kit.Context) (err error) {
	shards := r.storage.shards
	r.budgets.boundDescriptors(c.Log(), &r.options, len(shards.All()))
	r.budgets.boundMemory(c.Log(), &r.options)
	r.budgets.openAccount(&r.options, r.configs())
	r.budgets.log(c.Log(), &r.options, len(shards.All()))
	r.security = newSecurity(&r.options, &r.clusterView, r.system.Now, &r.budgets)
	r.health = r.newMonitor()
	if err := r.joinNetwork(); err != nil {
		return err
	}
	isEmpty := r.storage.home.Dir.Fresh()
	r.policy = policy.NewView(r.options.Config, isEmpty, r.current)
	r.report.Policy, r.listeners.admitted = r.policy, !isEmpty || r.peers == nil
	if err := r.prepareReplicas(); err != nil {
		return err
	}
	r.table.Meter(r.options.registry)
	r.telemetry = telemetry.Options{
		Node: r.self, Image: r.current.Image, Metrics: telemetry.NewMetrics(r.options.registry),
		Account: r.budgets.account, Log: r.options.Log,
	}
	if r.telemetry.Collector, err = loadCollector(&r.options.Config.ClientMetrics); err != nil {
		return err
	}
	r.prepareRepairs()
	r.report.Peers, r.report.Health, r.report.Shards = r.peers, r.health, shards
	r.options.registry.MustRegister(shardmetrics.New(shards))
	r.report.Moves = mover.NewTable(shards, r.moveSettings)
	r.prepareRequests()
	if err := r.security.secure(r.listeners.all); err != nil {
		return err
	}
	r.report.IssuerProblems, r.report.LDAPProblems = r.security.issuerProblems, r.security.directory.Problems
	r.report.Kerberos = r.security.kerberos
	common := admin.Access{Env: r.shared.Env, Starting: r.report.IsStarting}
	common.ProxyHosts = r.options.Config.Admin.ProxyHosts()
	isNew := r.storage.home.Dir.ClusterID() == ""
	if err := r.security.prepareAdminAccess(common, r.peers != nil, isNew); err != nil {
		return err
	}
	if err := r.prepareRegistry(common); err != nil {
		return err
	}
	return r.options.registry.Register(r.report) // Its sources are complete now.
}

// prepareReplicas prepares the shards and the bucket for the replicas.
func (r *resources) prepareReplicas() error {
	handles := partitionlog.NewHandleCache(r.budgets.segments, min(maxIndexBytes, r.budgets.memory.cache))
	if err := r.storage.prepare(func() *partition.Options {
		return &partition.Options{
			FS: r.options.FS, Handles: handles, Account: r.budgets.account, Log: r.options.Log,
			Raft: r.child(nameRaft), Mirrors: r.child(nameMirrors), ReportLoss: r.report.ReportLostReplica,
			Deleted: func(id [16]byte) bool { return r.current.Deleted(id) },
		}
	}); err != nil {
		return err
	}
	// Copy these fields, because the accept loops call the function below even during shutdown.
	free, open := r.budgets.sockets, r.security.sockets.Open
	handles.Borrow(func() int { return free - open() })
	r.remote = remote{options: &r.options, view: &r.clusterView, report: r.report}
	return r.remote.open(&r.storage, r.child(nameRemoteFetch))
}

// prepareRequests creates what the request handlers share, and the parts that need it.
func (r *resources) prepareRequests() {
	limits, account := &r.options.Config.Limits, r.budgets.account
	budget := kit.NewBudget(int64(limits.RequestMemory))
	sessions := fetch.NewSessions(int(limits.FetchSessions), kit.Random.Uint32())
	sessions.Keep(r.budgets.memory.cache)
	sessions.SetAccount(account)
	r.meterCrossRack(sessions)
	env := r.env()
	r.shared = &conn.Shared{
		Env: env, Budget: budget, Sessions: sessions, Settings: r.budgets.connSettings(&r.options),
		Metrics: conn.NewMetrics(r.options.registry, sessions, budget), Faults: r.options.RequestFaults,
	}
	r.shared.ShareSessions.Account = account
	r.report.Account, r.report.Mirrors = account, &progress.Board{Env: env}
	r.report.DropAbandoned = func() { sessions.DropAbandoned(env.Now()) }
	r.options.registry.MustRegister(r.report.Mirrors)
	r.coordinators = coordinators{
		options: &r.options, view: &r.clusterView, env: env, account: account,
		metrics: groupactor.NewMetrics(r.options.registry),
	}
	if r.remote.hasBucket() {
		r.remote.prepareJobs(env, r.peers)
	}
}

// prepareRepairs prepares the repair and the erasure of the partitions.
func (r *resources) prepareRepairs() {
	if r.options.Transport == nil { // In a simulation, no other goroutine may use the disk.
		r.storage.countStrays(r.options.registry)
	}
	r.storage.shards.ShareScrubRate()
	r.report.Recopies.Register(r.options.registry)
	r.refetch = refetch.Spec(refetch.Options{
		NodeID: r.self, Shards: r.storage.shards, Table: r.table, Image: r.current.Image,
		Peers: r.peers, Metrics: r.options.registry, Log: r.options.Log, IsCurrent: r.current.CaughtUp,
		ReportLoss: func(lost *partitionlog.Doubt, text string) bool {
			return r.report.ReportLostRecords(r.child(nameMetadata), lost, text)
		},
	})
}

// loadCollector returns the collector for the metrics of clients, with the CAs of its file.
func loadCollector(settings *config.ClientMetrics) (collector telemetry.Collector, err error) {
	if settings.Endpoint == "" {
		return collector, nil
	}
	collector.Endpoint, collector.Version = settings.Endpoint, admin.ReadBuild().Version
	if collector.Headers, err = settings.ParseHeaders(); err != nil {
		return collector, fmt.Errorf("client_metrics.headers: %w", err)
	}
	if collector.Roots, err = pemfile.SystemPoolWith(settings.CA); err != nil {
		return collector, fmt.Errorf("client_metrics.ca: %w", err)
	}
	return collector, nil
}

// restartGrace is how long clients are still given the address of a broker that has stopped. In Kafka that
// is the broker session timeout of nine seconds. Here it is about the time that a supervisor needs to
// restart the node, as a compromise between clients: librdkafka hangs if the broker disappears before its
// transaction has moved on (see package api), while franz-go without transaction version 2 sticks to a
// coordinator as long as its address is listed.
const restartGrace = 3 * time.Second

// env is the state of this node for request handlers.
func (r *resources) env() *request.Env {
	settings := r.options.Config
	env := &request.Env{
		NodeID:       settings.NodeID,
		Image:        r.current.Image,
		Controller:   r.report.Controller,
		Replicas:     r.table,
		Leaders:      r.leaders,
		Lost:         r.lost.Has,
		Metadata:     r.child(nameMetadata),
		Partitions:   r.child(namePartitions),
		Brokers:      r.child(nameBrokers),
		Groups:       r.child(nameGroups),
		Transactions: r.child(nameTransactions),
		Telemetry:    r.child(nameTelemetry),
		Shares:       r.child(nameShares),
		Mirrors:      r.child(nameMirrors),
		Disk:         r.storage.shards,
		Moves:        r.report.Moves,
		Activity:     new(activity.Table),
		IsOn:         r.isOn,
		Settings: request.Settings{
			RequestTimeout: settings.Limits.RequestTime,
			ProduceTimeout: settings.Limits.ProduceTime,
			FetchMaxBytes:  int32(settings.Limits.FetchBytes),
			Static:         staticConfigs(settings),
			Access:         accessOf(&settings.Access),
			ListenerUsers:  func() []string { return r.security.listenerUsers.Names() },
		},
		Log:           r.options.Log,
		SetLogLevel:   r.options.SetLogLevel,
		Now:           r.system.Now,
		AdminURL:      r.report.AdminURL,
		ClusterAccess: clusterAccess(r.policy),
		ListenersOf:   func(user string) []string { return r.security.listenerUsers.ListenersOf(user) },
	}
	env.FollowHandover()
	env.Audit = audit.NewRecorder(r.child(nameAudit))
	env.Quotas = quota.New(func() *quotas.Set { return r.current.Image().Quotas() }, quota.Options{
		Now: r.system.Now, Metrics: r.options.registry,
	})
	env.Tenants = quota.NewTenants(env.Quotas, func() tenants.Set { return image.Tenants(r.current.Image()) })
	r.report.Tenants = env.Tenants
	if r.peers != nil {
		routes := r.routes()
		env.Alive, env.Unfit = routes.Runs, routes.Unfit
		env.OthersStopped = r.peers.MissingRefuse
		env.Returning = func(node int32) bool {
			closed := r.peers.Closed(node)
			return !closed.IsZero() && r.system.Now().Sub(closed) < restartGrace
		}
	}
	return env
}

// publish updates the readiness and the other state that the HTTP listener reports.
func (r *resources) publish(notReady error) {
	state := report.State{NotReady: notReady}
	if endpoints := r.listeners.advertised(); len(endpoints) > 0 {
		state.Kafka = net.JoinHostPort(endpoints[0].Host, strconv.Itoa(int(endpoints[0].Port)))
	}
	if r.shared != nil {
		state.Connections = r.shared.Metrics
	}
	if r.security != nil {
		state.Certificates = r.security.certMonitors
	}
	r.report.Publish(state)
}

// export registers the node's metrics with the host's registry. A failure is only logged.
func (r *resources) export(c *kit.Context) {
	if r.options.Metrics == nil {
		return
	}
	end, err := export(r.options.registry, r.options.Metrics, r.self)
	if err != nil {
		c.Log().Error().Err(err).Msg("cannot register this node's metrics with the given registry")
	}
	r.unexport = end
}

// release closes what would outlive the node. It is idempotent.
func (r *resources) release() {
	r.health.Stop()
	r.report.Stop()
	if r.unexport != nil {
		r.unexport()
		r.unexport = nil
	}
	if r.storage.handles != nil {
		r.storage.handles.Settle()
	}
	r.security.close()
	r.security = nil
	if r.pages != nil {
		r.pages.Close()
		r.pages = nil
	}
}

// close frees what the children have used until their end.
func (r *resources) close() {
	r.storage.unlock()
	r.remote.close()
}
