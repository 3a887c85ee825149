package broker

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/broker/internal/report"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/console"
	"github.com/chronik-go/chronik/actors/coordinator/coordinatorkit"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/metadata/policy"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/ops/mirror/progress"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/partition/refetch"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/internal/pemfile"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/shard/shardmetrics"
)

// Bounds that all partition logs of the node share.
const (
	maxOpenFiles  = 4096
	maxIndexBytes = 64 << 20
)

// resources has the state that the children of a node share, and that outlives their restarts. Its methods
// create that state and the children's specs. When a child runs is up to Actor.
type resources struct {
	system    *kit.System
	options   Options
	root      kit.Address
	events    kit.Address // the root, for events that are sent only once; see resync.Inbox
	report    *report.Reporter
	changer   *changes.Changer
	process   *eventlog.Process
	lostLinks []int32 // the nodes whose links have gone down, and are not up again
	current   *metadata.Current
	table     *partition.Table
	leaders   *partition.Leaders
	loaded    map[string]*coordinatorkit.Loaded // by the coordinators' internal topic
	requests  interbroker.Sequence
	lost      *raftactor.OfflineReplicas
	listeners kafkaListeners
	perDisk   int                      // see shardsPerDisk
	moves     *throttle.Adaptive       // the rates of moves, unless reconciler.move_rate is set
	produces  conn.LatencySampler      // for the health monitor alone
	unlocks   atomic.Pointer[[]func()] // see storage.Config.DeferUnlock

	// These are set once the data directory is open.
	storage    *shard.Shard // the home shard
	layout     *shard.Layout
	shards     *shard.Set
	further    [][]*shard.Shard // see furtherDisks
	partitions map[*shard.Shard]*partition.Options
	sockets    int    // file descriptors available for client connections
	memory     memory // memory limits of the children
	account    *capacity.Account
	security   *security
	policy     *policy.View
	peers      *link.Peers // nil on a standalone node
	health     *health.Monitor
	fail       func(error)        // tells the owner of the node that it has to stop; any goroutine may call it
	handles    *partition.Options // of the home shard
	strays     func() int
	remote     *remote // nil: the node has no bucket
	groups     *groupactor.Metrics
	telemetry  telemetry.Options
	refetch    kit.Spec // made only once, because that registers metrics
	shared     *conn.Shared
	accepting  atomic.Bool     // The listeners have been told to open.
	schemas    *schemaRegistry // nil if the schema registry is off

	admitted          bool // The node may register; see package policyactor.
	groupsEnforceACLs bool // as the group coordinators were started

	raft     net.Addr      // address of the peer listener; nil until it is bound
	http     net.Addr      // the same for the HTTP listener
	pages    console.Pages // nil without a console
	unexport func()        // removes the metrics from the host's registry; nil if they are not in it
}

func newResources(system *kit.System, options Options, fail func(error)) *resources {
	r := &resources{
		system: system, options: options, fail: onlyOnce(fail),
		current: metadata.NewCurrent(), table: partition.NewTable(), leaders: partition.NewLeaders(),
		loaded: map[string]*coordinatorkit.Loaded{image.OffsetsTopic: {}, image.TransactionsTopic: {}},
		lost:   new(raftactor.OfflineReplicas), listeners: newKafkaListeners(&options.Config),
		moves: &throttle.Adaptive{Self: options.Config.NodeID, Max: int64(options.Config.Limits.CatchupRate)},
	}
	r.report = report.New(&options.Config, report.Sources{
		Now: system.Now, Current: r.current, Table: r.table, Leaders: r.leaders,
		Static: staticConfigs(options.Config), IsOffline: r.lost.Has,
	})
	return r
}

func (r *resources) child(name string) kit.Address { return r.root.Child(name) }

// isOn reports whether the cluster has a feature that uses a system topic. Any goroutine may call it.
func (r *resources) isOn(feature systemtopics.Feature) bool { return r.policy.State().IsOn(feature) }

// links returns peers as an interface, which is nil on a standalone node.
func (r *resources) links() link.Links {
	if r.peers == nil {
		return nil
	}
	return r.peers
}

func (r *resources) routes() health.Routes { return health.NewRoutes(r.report.Node, r.health, r.peers) }

// prepare creates the state that the children share, once the data directory is open.
func (r *resources) prepare(c *kit.Context) (err error) {
	openFiles := r.boundDescriptors(c)
	r.boundMemory(c)
	r.account = r.openAccount()
	r.logBudgets(c)
	settings := r.options.Config
	r.security = newSecurity(r.options.registry, r.account)
	r.health = r.newMonitor()
	if err := r.joinNetwork(); err != nil {
		return err
	}
	r.openPolicy()
	handles := partitionlog.NewHandleCache(openFiles, min(maxIndexBytes, r.memory.cache))
	if err := r.prepareShards(handles); err != nil {
		return err
	}
	// Copy these fields, because the accept loops call the function below even during shutdown.
	free, open := r.sockets, r.security.sockets.Open
	r.handles.Handles.Borrow(func() int { return free - open() })
	if err := r.openRemote(); err != nil {
		return err
	}
	r.table.Meter(r.options.registry)
	r.groups = groupactor.NewMetrics(r.options.registry)
	r.telemetry = telemetry.Options{
		Node: settings.NodeID, Image: r.current.Image, Metrics: telemetry.NewMetrics(r.options.registry),
		Log: r.options.Log,
	}
	if r.telemetry.Collector, err = loadCollector(&settings.ClientMetrics); err != nil {
		return err
	}
	r.prepareRepairs()
	r.report.Peers, r.report.Health, r.report.Shards = r.peers, r.health, r.shards
	r.options.registry.MustRegister(shardmetrics.New(r.shards))
	r.report.Moves = mover.NewTable(r.shards, r.moveSettings())
	budget := kit.NewBudget(int64(settings.Limits.RequestMemory))
	sessions := fetch.NewSessions(int(settings.Limits.FetchSessions), kit.Random.Uint32())
	sessions.Keep(r.memory.cache)
	fetch.SetAccount(sessions, r.account)
	r.meterCrossRack(sessions)
	r.report.Account = r.account
	r.report.DropAbandoned = func() { fetch.DropAbandoned(sessions, r.shared.Env.Now()) }
	r.shared = &conn.Shared{
		Env:      r.env(),
		Budget:   budget,
		Sessions: sessions,
		Metrics:  conn.NewMetrics(r.options.registry, sessions, budget),
		Settings: r.connSettings(),
		Faults:   r.options.RequestFaults,
	}
	r.report.Mirrors = &progress.Board{Env: r.shared.Env}
	r.options.registry.MustRegister(r.report.Mirrors)
	if err := r.secure(); err != nil {
		return err
	}
	if err := r.prepareAdminAccess(); err != nil {
		return err
	}
	if err := r.prepareRegistry(); err != nil {
		return err
	}
	return r.options.registry.Register(r.report) // Its sources are complete now.
}

// prepareRepairs prepares the repair and the erasure of the partitions.
func (r *resources) prepareRepairs() {
	r.countStrays()
	r.shards.ShareScrubRate()
	r.allowHolesAfterUpgrade()
	r.report.Recopies.Register(r.options.registry)
	r.refetch = refetch.Spec(refetch.Options{
		NodeID: r.options.Config.NodeID, Shards: r.shards, Table: r.table, Image: r.current.Image,
		Peers: r.peers, Metrics: r.options.registry, Log: r.options.Log, IsCurrent: r.current.CaughtUp,
		ReportLoss: func(lost *partitionlog.Doubt, text string) bool {
			return r.report.ReportLostRecords(r.child(nameMetadata), lost, text)
		},
	})
}

func (r *resources) connSettings() conn.Settings {
	limits := &r.options.Config.Limits
	return conn.Settings{
		MaxRequestBytes: int(limits.RequestBytes), MaxHeldBytes: int64(limits.ConnectionMemory),
		MaxInFlight: int(limits.Pipeline), MaxIdle: limits.IdleTime,
		MaxStall: limits.StallTime, MaxWriteStall: limits.StallTime,
		MaxAnswerBytes: r.memory.limit, SocketBytes: r.memory.socket, ProduceBurst: int(limits.ProduceBurst),
	}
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

// countStrays counts the renamed directories of unknown partitions. They are counted on request, since
// operators remove them.
func (r *resources) countStrays() {
	shards := r.shards
	count := func() (sum int) {
		for _, s := range shards.Working() {
			if strays, err := partitionlog.Strays(s.FS, s.Topics()); err == nil { // Errors are reported elsewhere.
				sum += strays
			}
		}
		return sum
	}
	if r.options.Transport != nil {
		return // In a simulation, no other goroutine may use the disk.
	}
	r.strays = report.FromDisk(count)
	r.options.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "chronik_stray_partitions",
		Help: "Renamed directories of unknown partitions, whose names end in -stray.",
	}, func() float64 { return float64(r.strays()) }))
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
		Disk:         r.shards,
		Settings: request.Settings{
			RequestTimeout: settings.Limits.RequestTime,
			ProduceTimeout: settings.Limits.ProduceTime,
			FetchMaxBytes:  int32(settings.Limits.FetchBytes),
			Static:         staticConfigs(settings),
			Access:         accessOf(&settings.Access),
		},
		Log:           r.options.Log,
		SetLogLevel:   r.options.SetLogLevel,
		Now:           r.system.Now,
		AdminURL:      r.report.AdminURL,
		OldestRelease: r.report.OldestRelease,
		ClusterAccess: clusterAccess(r.policy),
		ListenersOf:   func(user string) []string { return r.security.listenerUsers.ListenersOf(user) },
	}
	request.RecordActivity(env)
	request.SetFeatures(env, r.isOn)
	request.FollowHandover(env)
	request.SetMirrors(env, r.child(nameMirrors))
	request.SetMoves(env, r.report.Moves)
	env.Audit = audit.NewRecorder(r.child(nameAudit))
	env.Quotas = quota.New(func() *quotas.Set { return r.current.Image().Quotas() }, quota.Options{
		Now: r.system.Now, Metrics: r.options.registry,
	})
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
	if endpoints := r.listeners.endpoints(); len(endpoints) > 0 {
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
	end, err := export(r.options.registry, r.options.Metrics, r.options.Config.NodeID)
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
	if r.handles != nil {
		r.handles.Handles.Settle()
	}
	r.security.close()
	r.security = nil
	if r.pages != nil {
		r.pages.Close()
		r.pages = nil
	}
}

func (r *resources) deferUnlock(unlock func()) {
	for {
		before, all := r.unlocks.Load(), []func(){unlock}
		if before != nil {
			all = slices.Concat(*before, all) // The data directory stops last, and may remove its shards.
		}
		if r.unlocks.CompareAndSwap(before, &all) {
			return
		}
	}
}

// unlockStorage lets another node open the directories. All children must have ended. It is idempotent.
func (r *resources) unlockStorage() {
	if unlocks := r.unlocks.Swap(nil); unlocks != nil {
		for _, unlock := range *unlocks {
			unlock()
		}
	}
}

// close frees what the children have used until their end.
func (r *resources) close() {
	r.unlockStorage()
	r.remote.close()
}
