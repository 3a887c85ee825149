package broker

import (
	crand "crypto/rand"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/config"
	"github.com/chronik-go/chronik/actors/coordinator/groups"
	"github.com/chronik-go/chronik/actors/coordinator/groups/classic"
	"github.com/chronik-go/chronik/actors/coordinator/groups/consumer"
	"github.com/chronik-go/chronik/actors/coordinator/groups/groupactor"
	"github.com/chronik-go/chronik/actors/frontend/conn"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/image/quotas"
	"github.com/chronik-go/chronik/actors/ops/admin"
	"github.com/chronik-go/chronik/actors/ops/exporter"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/quota"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/fetch"
	"github.com/chronik-go/chronik/actors/request/telemetry"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Bounds that all partition logs of the node share.
const (
	maxOpenFiles  = 4096
	maxIndexBytes = 64 << 20
	maxTailBytes  = 256 << 20
)

// prepare creates the state that the children share, once the data directory is open.
func (a *Actor) prepare(c *kit.Context) (err error) {
	openFiles := a.boundDescriptors(c)
	a.boundMemory(c)
	settings := a.options.Config
	a.security = newSecurity(a.options.registry)
	if err := a.joinNetwork(); err != nil {
		return err
	}
	dir := a.storage.Dir.Path("topics")
	if err := vfs.MkdirAllSync(a.options.FS, dir); err != nil {
		return fmt.Errorf("make directory of the topics: %w", err)
	}
	if err := partitionlog.RemoveDeleted(a.options.FS, dir); err != nil {
		return fmt.Errorf("finish removing deleted topics: %w", err)
	}
	a.handles = &partition.Options{
		FS: a.options.FS, LogDir: dir, Shared: a.storage.Shared,
		Handles: partitionlog.NewHandleCache(openFiles, min(maxIndexBytes, a.memory.cache)),
		Raft:    c.Self().Child(nameRaft), Scarce: a.storage.Space.Scarce, Log: a.options.Log,
		Deleted:      func(id [16]byte) bool { return a.current.Deleted(id) },
		RefusesBatch: a.storage.Space.RefusesBatch,
	}
	// Copy these fields, because the accept loops call the function below even during shutdown.
	free, open := a.sockets, a.security.sockets.Open
	a.handles.Handles.Borrow(func() int { return free - open() })
	if err := a.openRemote(c); err != nil {
		return err
	}
	a.table.Meter(a.options.registry)
	a.groups = groupactor.NewMetrics(a.options.registry)
	a.clients = telemetry.NewMetrics(a.options.registry)
	if a.otlp, err = loadCollector(&settings.ClientMetrics); err != nil {
		return err
	}
	a.countStrays(dir)
	a.prepareRefetch()
	a.report.space.Store(a.storage.Space)
	budget := kit.NewBudget(int64(settings.Limits.RequestMemory))
	sessions := fetch.NewSessions(int(settings.Limits.FetchSessions), kit.Random.Uint32())
	sessions.Keep(a.memory.cache)
	a.shared = &conn.Shared{
		Env:      a.env(c),
		Budget:   budget,
		Sessions: sessions,
		Metrics:  conn.NewMetrics(a.options.registry, sessions, budget),
		Settings: conn.Settings{
			MaxRequestBytes: int(settings.Limits.RequestBytes), MaxHeldBytes: int64(settings.Limits.ConnectionMemory),
			MaxInFlight: int(settings.Limits.Pipeline), MaxIdle: settings.Limits.IdleTime,
			MaxStall: settings.Limits.StallTime, MaxWriteStall: settings.Limits.StallTime,
			MaxAnswerBytes: a.memory.limit, SocketBytes: a.memory.socket,
			ProduceBurst: int(settings.Limits.ProduceBurst),
		},
	}
	if err := a.secure(); err != nil {
		return err
	}
	if err := a.prepareAdminAccess(); err != nil {
		return err
	}
	return a.prepareRegistry(c)
}

// restartGrace is how long clients are still given the address of a broker that has stopped. In Kafka that
// is the broker session timeout of nine seconds. Here it is about the time that a supervisor needs to
// restart the node, as a compromise between clients: librdkafka hangs if the broker disappears before its
// transaction has moved on (see package api), while franz-go without transaction version 2 sticks to a
// coordinator as long as its address is listed.
const restartGrace = 3 * time.Second

// env is the state of this node for request handlers.
func (a *Actor) env(c *kit.Context) *request.Env {
	settings := a.options.Config
	env := &request.Env{
		NodeID:       settings.NodeID,
		Image:        a.current.Image,
		Controller:   a.current.Controller,
		Replicas:     a.table,
		Leaders:      a.leaders,
		Lost:         a.lost.Has,
		Metadata:     c.Self().Child(nameMetadata),
		Partitions:   c.Self().Child(namePartitions),
		Brokers:      c.Self().Child(nameBrokers),
		Groups:       c.Self().Child(nameGroups),
		Transactions: c.Self().Child(nameTransactions),
		Telemetry:    c.Self().Child(nameTelemetry),
		Shares:       c.Self().Child(nameShares),
		Disk:         a.storage.Space,
		Settings: request.Settings{
			RequestTimeout: settings.Limits.RequestTime,
			ProduceTimeout: settings.Limits.ProduceTime,
			FetchMaxBytes:  int32(settings.Limits.FetchBytes),
			Static:         staticConfigs(settings),
			Access: request.Access{
				Enforced: settings.Access.ACLs, SuperUsers: settings.Access.Principals(),
				Unruled: settings.Access.OpenUnruled, TokenSecret: settings.Access.TokenSecret,
				DisconnectRevoked: settings.Access.DisconnectRevoked,
			},
		},
		Log:         a.options.Log,
		SetLogLevel: a.options.SetLogLevel,
		Now:         a.system.Now,
		AdminURL: func() string {
			url, _ := a.adminURL.Load().(string)
			return url
		},
	}
	env.Audit = audit.NewRecorder(c.Self().Child(nameAudit))
	env.Quotas = quota.New(func() *quotas.Set { return a.current.Image().Quotas() }, quota.Options{
		Now: a.system.Now, Metrics: a.options.registry,
	})
	if a.cluster != nil {
		env.Alive = a.cluster.peers.Alive
		env.Returning = func(node int32) bool {
			closed := a.cluster.peers.Closed(node)
			return !closed.IsZero() && a.system.Now().Sub(closed) < restartGrace
		}
	}
	return env
}

// spawn starts or restarts the child with the given name.
func (a *Actor) spawn(c *kit.Context, name string) {
	switch name {
	case nameStorage:
		c.Spawn(name, a.storageSpec())
	case nameRaft:
		c.Spawn(name, a.raftSpec(c))
	case nameMetadata:
		spec, err := a.metadataSpec(c)
		if err != nil {
			a.onFatal(c, err)
			return
		}
		c.Spawn(name, spec)
	case namePartitions:
		c.Spawn(name, a.partitionsSpec(c))
	case nameReconciler:
		c.Spawn(name, a.reconcilerSpec(c))
	case nameAudit:
		c.Spawn(name, a.auditSpec(c))
	case nameBrokers:
		c.Spawn(name, a.brokersSpec())
	case nameGroups:
		c.Spawn(name, a.groupsSpec(c))
	case nameTransactions:
		c.Spawn(name, a.transactionsSpec(c))
	case nameShares:
		c.Spawn(name, a.sharesSpec(c))
	case nameRemoteFetch:
		c.Spawn(name, a.remoteFetchSpec())
	case nameRefetch:
		c.Spawn(name, a.refetch)
	case nameTier:
		c.Spawn(name, a.tierSpec())
	case nameBackup:
		c.Spawn(name, a.backupSpec())
	case nameExporter:
		c.Spawn(name, exporter.Spec(a.table, a.options.Log))
	case nameTelemetry:
		c.Spawn(name, telemetry.Spec(telemetry.Options{
			Node: a.options.Config.NodeID, Image: a.current.Image, Metrics: a.clients,
			Collector: a.otlp, Log: a.options.Log,
		}))
	case nameLocal:
		c.Spawn(name, local.Spec(local.Options{
			Env: a.shared.Env, Sessions: a.shared.Sessions, Budget: a.shared.Budget, Listener: image.NoListener,
			Log: a.options.Log,
		}))
	case nameConsole:
		c.Spawn(name, a.consoleSpec(c))
	case nameHistory:
		c.Spawn(name, a.historySpec(c))
	case nameTunnel:
		c.Spawn(name, a.tunnelSpec())
	case nameRegistry, nameRegistryLog, nameRegistryHTTP:
		a.spawnRegistryActor(c, name)
	case nameAdmin:
		if a.options.Config.Bind.Metrics != config.Off {
			c.Spawn(name, a.adminSpec(c))
		}
	default:
		c.Spawn(name, a.listenerSpec(c, a.listeners.of(name)))
	}
}

func (a *Actor) storageSpec() kit.Spec {
	settings := a.options.Config
	return storage.Spec(storage.Config{
		FS: a.options.FS, Dir: settings.DataDir, WALDir: settings.Storage.WALDir, NodeID: settings.NodeID,
		WALFileBytes:    int64(settings.Storage.WALFileBytes),
		CheckpointBytes: int64(settings.Storage.CheckpointBytes),
		SortAfter:       settings.Storage.SortAfter,
		SortRate:        int64(settings.Storage.SortRate),
		Claims:          partition.Claims,
		ReserveBytes:    int64(settings.Storage.ReserveBytes),
		SlowSync:        a.options.SlowSync,
		Metrics:         a.options.registry, Log: a.options.Log,
	})
}

func (a *Actor) raftSpec(c *kit.Context) kit.Spec {
	current := a.current
	return raftactor.HostSpec(raftactor.Config{
		WAL: a.storage.WAL, Janitor: a.storage.Janitor, Log: a.options.Log,
		NodeOf:  func(replica uint64) int32 { return image.ReplicaID(replica).Broker() },
		Network: a.network(c), Lost: a.lost, TailBytes: min(maxTailBytes, a.memory.cache),
		InMaintenance: func(node int32) bool { return current.Image().StateOf(node) == image.Maintenance },
	})
}

func (a *Actor) metadataSpec(c *kit.Context) (kit.Spec, error) {
	settings := a.options.Config
	id, err := image.ParseTopicID(a.storage.Dir.ID()) // directory ids have the same form
	if err != nil {
		return kit.Spec{}, fmt.Errorf("id of the data directory: %w", err)
	}
	options := metadata.Options{
		NodeID:    settings.NodeID,
		Directory: id,
		Endpoints: a.endpoints(),
		Rack:      settings.Rack,
		ClusterID: a.storage.Dir.ClusterID(),
		Features:  features.Initial(),
		Supported: features.Registered(),
		Static:    staticConfigs(settings),
		FS:        a.options.FS,
		Dir:       a.storage.Dir.Path("metadata"),
		Raft:      c.Self().Child(nameRaft),
		Current:   a.current,
		Random:    crand.Reader,
		Log:       a.options.Log,
		Identity:  a.storage.Dir,
	}
	if a.storage.Dir.ClusterID() == "" { // cluster bootstrap may have begun already
		if options.First, err = firstUser(&settings.Access); err != nil {
			return kit.Spec{}, err
		}
	}
	if a.cluster != nil {
		options.Peers, options.Self = a.cluster.peers, a.cluster.self
		options.RaftAddress, options.Join = settings.Advertise.Raft, settings.JoinAddresses()
		options.Discoverer = &discoverer{
			settings: settings, peers: a.cluster.peers, dir: a.storage.Dir, dial: a.options.dial(),
		}
		options.Replicas = c.Self().Child(namePartitions)
		for _, peer := range settings.Peers {
			options.Configured = append(options.Configured, peer.ID)
		}
	}
	return metadata.Spec(options)
}

func (a *Actor) partitionsSpec(c *kit.Context) kit.Spec {
	settings := a.options.Config
	static, configs, cache := staticConfigs(settings), a.configs(), a.memory.cache
	options := replicamanager.Options{
		NodeID:    settings.NodeID,
		Table:     a.table,
		Leaders:   a.leaders,
		Metadata:  c.Self().Child(nameMetadata),
		Partition: a.handles,
		Known:     a.storage.Groups,
		Deleted:   a.current.DeletedGroup,
		WAL:       a.storage.WAL,
		Configure: func(i *image.Image, topic *image.Topic) *partition.Config {
			return partition.ConfigOf(kafka.LayersOf(i, settings.NodeID, static, topic))
		},
		Moved:             c.Self(),
		RetentionInterval: settings.Log.RetentionCheckInterval,
		ProducerExpiration: func() time.Duration {
			return time.Duration(configs().BrokerInt(kafka.ProducerExpiration)) * time.Millisecond
		},
		Cleaner: &cleaner.Options{
			Pace: func() cleaner.Pace {
				pace := paceOf(configs())
				pace.KeyBytes = min(pace.KeyBytes, cache)
				return pace
			},
			Scarce:  a.storage.Space.Scarce,
			Janitor: a.storage.Janitor,
			Metrics: a.options.registry,
			Log:     a.options.Log,
		},
		Log: a.options.Log,
	}
	if id, err := image.ParseTopicID(a.storage.Dir.ID()); err == nil {
		options.Directory = id
	}
	if a.cluster != nil {
		options.Peers = a.cluster.peers
	}
	return replicamanager.Spec(options)
}

func (a *Actor) groupsSpec(c *kit.Context) kit.Spec {
	settings := &a.options.Config.Groups
	migration, _ := consumer.ParseMigration(settings.ConsumerMigration) // it was checked to be known
	return groups.Spec(groups.Options{
		Table:    a.table,
		Image:    a.current.Image,
		Metadata: c.Self().Child(nameMetadata),
		Settings: &groupactor.Settings{
			Metrics: a.groups,
			Classic: classic.Settings{
				MinSession: settings.MinSessionTime, MaxSession: settings.MaxSessionTime,
				InitialDelay: settings.InitialRebalanceDelay, MaxSize: int(settings.MaxSize),
				NewID: func() string { return uuid(crand.Reader) },
			},
			Consumer: consumer.Settings{
				Session: settings.ConsumerSessionTime, Heartbeat: settings.ConsumerHeartbeat,
				MaxSize: int(settings.ConsumerMaxSize), Assignors: strings.Split(settings.ConsumerAssignors, ","),
				Migration: migration, ClassicMaxSize: int(settings.MaxSize), ACLs: a.options.Config.Access.ACLs,
				NewID: func() string { return uuid(crand.Reader) },
			},
			Image:            a.current.Image,
			NodeID:           a.options.Config.NodeID,
			Leader:           a.leaderOfID,
			Brokers:          c.Self().Child(nameBrokers),
			Retention:        settings.OffsetsRetention,
			MaxMetadataBytes: int(settings.OffsetMetadataBytes),
		},
		CleanupInterval: settings.RetentionCheckInterval,
		Low:             a.storage.Space.Low,
		Loaded:          a.loaded[image.OffsetsTopic],
		Log:             a.options.Log,
	})
}

// uuid returns a random id in the form that Kafka gives member ids (RFC 4122, version 4).
func uuid(random io.Reader) string {
	var id [16]byte
	if _, err := io.ReadFull(random, id[:]); err != nil {
		panic("BUG: got no random bytes: " + err.Error()) // the system's source never fails
	}
	id[6] = id[6]&0x0f | 0x40
	id[8] = id[8]&0x3f | 0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}

func (a *Actor) auditSpec(c *kit.Context) kit.Spec {
	env := a.shared.Env
	topic := &audit.Topic{
		On: a.options.Config.Audit.Topic, Image: env.Image, Replicas: env.Replicas, Leaders: env.Leaders,
		Metadata: env.Metadata, Low: env.Disk.Low,
	}
	if a.cluster != nil {
		topic.Links = a.cluster.peers
	}
	return audit.Spec(audit.Options{
		Node: env.NodeID, Recorder: env.Audit, Topic: topic, Log: a.options.Log,
	})
}

func (a *Actor) adminSpec(c *kit.Context) kit.Spec {
	clock, _ := a.options.Clock.(*kit.SetClock) // nil: it cannot be set
	address := a.options.Config.Bind.Metrics
	if a.http != nil {
		address = a.http.String() // the port that scrapers know
	}
	changer := a.changer(c)
	options := admin.Options{
		Address:  address,
		APIKey:   a.options.Config.Admin.APIKey,
		Pprof:    a.options.Config.Admin.Pprof,
		Gatherer: a.options.registry,
		Kafka:    exporter.NewPage(a.exported(c)).Write,
		Ready:    a.report.Ready,
		Status:   a.report.Status,
		Cluster:  a.report.Cluster,
		Clients:  a.report.Clients,
		Config:   configReporter(a.options.Config),
		Kill:     a.report.Kill,
		Recent:   a.options.Recent,
		Change:   changer.change,
		Plan:     changer.plan,
		Node:     changer.progress,
		Job:      a.jobStarter(c),
		Audit:    a.auditChange(),
		Tree:     a.report.Tree,
		Listen:   a.options.listen(),
		TLS:      a.security.http,
		Faults:   a.options.Faults,
		Clock:    clock,
		Owner:    c.Self(),
		Log:      a.options.Log,
	}
	if a.cluster != nil {
		options.Link = a.cluster.peers.Link
	}
	a.secureAdmin(&options)
	options.Pages = a.pagesOf(c, admin.Routes(options))
	return admin.Spec(options)
}

// exported returns the sources of the topic and group metrics.
func (a *Actor) exported(c *kit.Context) exporter.Options {
	options := exporter.Options{
		NodeID: a.options.Config.NodeID, Version: admin.ReadBuild().Version, Image: a.current.Image,
		Replicas: a.table, Leaders: a.leaders, Alive: a.report.alive, Groups: a.groups,
		Exporter: c.Self().Child(nameExporter), Now: a.system.Now,
	}
	if a.cluster != nil {
		options.Links = a.cluster.peers
	}
	return options
}
