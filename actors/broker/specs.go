package broker

import (
	"cmp"
	crand "crypto/rand"
	"fmt"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/chronik-go/chronik/actors/audit"
	"github.com/chronik-go/chronik/actors/broker/internal/changes"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/local/localactor"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	kafka "github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/actors/metadata/interbroker"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/ops/eventlog"
	"github.com/chronik-go/chronik/actors/ops/exporter"
	"github.com/chronik-go/chronik/actors/ops/reconciler"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/actors/partition/disks"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/actors/request"
	"github.com/chronik-go/chronik/actors/request/api"
	"github.com/chronik-go/chronik/actors/request/call"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/throttle"
	"github.com/chronik-go/chronik/storage"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/scrubber"
	"github.com/chronik-go/chronik/storage/scrubio"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
)

// diskProbeInterval is how often a shard without writes touches its disk, so that the status notices a hang.
const diskProbeInterval = 10 * time.Second

func (r *resources) storageSpec() kit.Spec { return storage.Spec(r.storageConfig()) }

func (r *resources) storageConfig() storage.Config {
	settings := r.options.Config
	return storage.Config{
		FS: r.options.FS, Dir: settings.DataDir, WALDir: settings.Storage.WALDir, NodeID: settings.NodeID,
		DeferUnlock:     r.storage.deferUnlock,
		WALFileBytes:    int64(settings.Storage.WALFileBytes),
		WALFilesGrow:    r.options.walFilesGrow,
		CheckpointBytes: int64(settings.Storage.CheckpointBytes),
		EraseAfter:      settings.Storage.EraseAfter,
		SortAfter:       settings.Storage.SortAfter,
		SortRate:        int64(settings.Storage.SortRate),
		MemoryBytes:     int64(r.options.Machine.Memory),
		Disks:           len(settings.Disks()),
		ShardsPerDisk:   r.storage.shardsPerDisk(&r.options),
		MayRejoin:       settings.Enabled,
		Salvaged:        group.Salvaged,
		Scrub:           r.scrubSettings(),
		Claims:          partition.Claims,
		ReserveBytes:    int64(settings.Storage.ReserveBytes),
		SlowSync:        r.options.SlowSync,
		ProbeInterval:   diskProbeInterval,
		Opened:          r.root,
		Log:             r.options.Log,
	}
}

func (r *resources) disksSpec() kit.Spec {
	config := r.storageConfig()
	config.WALDir, config.ShardsPerDisk = "", r.storage.layout.PerDisk()
	return disks.Spec(disks.Options{
		Home: r.storage.home, Layout: r.storage.layout, Opened: r.root, Raft: r.child(nameRaft),
		Storage: func(shard.Site) storage.Config { return config }, Log: r.options.Log,
	})
}

func (r *resources) scrubSettings() scrubber.Settings {
	settings := &r.options.Config.Storage
	return scrubber.Settings{
		Interval: settings.ScrubInterval, Rate: int64(settings.ScrubRate), MetadataGroup: image.MetadataGroup,
		VerifyMetadata: func(disk *scrubio.Disk, dir *datadir.Dir, checkpoint []byte) error {
			return metadata.VerifySnapshot(disk, dir.Path("metadata"), checkpoint)
		},
	}
}

func (r *resources) raftSpec(services map[link.Service]kit.Address) kit.Spec {
	return raftactor.HostSpec(raftactor.Config{
		WAL: r.storage.home.WAL, Janitor: r.storage.home.Janitor, Log: r.options.Log, Health: r.health,
		NodeOf:  func(replica uint64) int32 { return image.ReplicaID(replica).Broker() },
		Network: r.network(services), Lost: r.lost, TailBytes: r.budgets.memory.tails,
		Damaged: r.storage.damaged, Recopies: &r.report.Recopies,
		InMaintenance: func(node int32) bool { return r.current.Image().AvoidsLeading(node) },
		Salvaged: func(id wal.GroupID) bool {
			isUnsure := r.storage.shards.Salvaged() || r.peers != nil && metadata.MayHaveGoneBack(r.current.Image())
			return isUnsure && !metadata.IsNewGroup(r.current, id)
		},
		Skip: r.skipEntry, ReportSkip: r.report.ReportSkip,
	})
}

func (r *resources) metadataSpec() (kit.Spec, error) {
	settings := r.options.Config
	id, err := image.ParseTopicID(r.storage.home.Dir.ID()) // directory ids have the same form
	if err != nil {
		return kit.Spec{}, fmt.Errorf("id of the data directory: %w", err)
	}
	options := metadata.Options{
		NodeID:    settings.NodeID,
		Directory: id,
		Endpoints: r.listeners.endpoints(),
		Rack:      settings.Rack,
		ClusterID: r.storage.home.Dir.ClusterID(),
		Features:  features.Initial(),
		Supported: features.Registered(),
		Static:    staticConfigs(settings),
		FS:        r.options.FS,
		Dir:       r.storage.home.Dir.Path("metadata"),
		Raft:      r.child(nameRaft),
		Current:   r.current,
		Random:    crand.Reader,
		Log:       r.options.Log,
		Identity:  r.storage.home.Dir,

		AdmitReplicas: r.report.AdmitReplicas, Account: r.budgets.account,
		IsOn: r.isOn,
	}
	if r.storage.home.Dir.ClusterID() == "" { // cluster bootstrap may have begun already
		if options.First, err = firstUser(&settings.Access); err != nil {
			return kit.Spec{}, err
		}
	}
	if r.peers != nil {
		options.Peers, options.Self = r.peers, r.peers.Self()
		options.RaftAddress, options.Join = settings.Advertise.Raft, settings.JoinAddresses()
		options.Discoverer = &changes.Discoverer{
			Settings: settings, Peers: r.peers, Dir: r.storage.home.Dir, Dial: r.options.dial(),
		}
		options.Replicas, options.Health = r.child(namePartitions), r.health
		for _, peer := range settings.Peers {
			options.Configured = append(options.Configured, peer.ID)
		}
	}
	return metadata.Spec(options)
}

func (r *resources) auditSpec() kit.Spec {
	env := r.shared.Env
	topic := &audit.Topic{
		On:    func() bool { return r.policy.Config().Audit.Topic },
		Image: env.Image, Replicas: env.Replicas, Leaders: env.Leaders,
		Metadata: env.Metadata, Low: (*partition.Replica).LacksSpace, Links: r.links(),
	}
	return audit.Spec(audit.Options{
		Node: env.NodeID, Recorder: env.Audit, Topic: topic, Log: r.options.Log,
	})
}

func (r *resources) partitionsSpec() kit.Spec {
	settings := r.options.Config
	static, configs, cache := staticConfigs(settings), r.configs(), r.budgets.memory.cache
	options := replicamanager.Options{
		NodeID:     settings.NodeID,
		Table:      r.table,
		Leaders:    r.leaders,
		Metadata:   r.child(nameMetadata),
		Current:    r.current,
		Raft:       r.child(nameRaft),
		Shards:     r.storage.shards,
		Moves:      r.report.Moves,
		Partitions: r.storage.partitions,
		Deleted:    r.current.DeletedGroup,
		Configure: func(i *image.Image, topic *image.Topic) *partition.Config {
			layers := kafka.LayersOf(i, settings.NodeID, static, topic)
			return partition.ConfigOf(layers.WithPolicy(r.policy.State().Static))
		},
		Moved:             r.root,
		Health:            r.health,
		Suspension:        func() image.Suspension { return r.clusterView.suspension(r.storage.home.Dir) },
		RetentionInterval: settings.Log.RetentionCheckInterval,
		ProducerExpiration: func() time.Duration {
			return time.Duration(configs().BrokerInt(kafka.ProducerExpiration)) * time.Millisecond
		},

		EraseAfter:      eraseAfter(&r.options),
		FindKeptFolders: r.storage.keptFolderFinder(r.report, &r.options),
		Cleaner: &cleaner.Options{
			EraseAfterIsDefault: settings.Storage.EraseAfter == 0 || !settings.Names("storage.erase_after"),
			Pace: func() cleaner.Pace {
				pace := paceOf(configs())
				pace.KeyBytes = min(pace.KeyBytes, cache)
				return pace
			},
			ShardOf:  cleaner.ShardOf,
			Backlogs: &r.report.Compaction,
			Metrics:  r.options.registry,
			Log:      r.options.Log,
		},
		Log: r.options.Log,
	}
	if id, err := image.ParseTopicID(r.storage.home.Dir.ID()); err == nil {
		options.Directory = id
	}
	if r.peers != nil {
		options.Peers = r.peers
	}
	return replicamanager.Spec(options)
}

// brokersSpec returns the spec of the actor for inter-broker RPCs. They use the same handlers as client
// requests.
func (r *resources) brokersSpec() kit.Spec {
	env, log := r.shared.Env, r.options.Log
	options := interbroker.Options{NodeID: env.NodeID, Sequence: &r.requests, Serves: api.Serves, Log: log}
	if r.peers != nil {
		options.Links = r.routes()
	}
	options.Handle = func(from int32, received *protocol.Request, answer func(kmsg.Response),
	) (kmsg.Response, interbroker.Work) {
		id := request.BrokerClientPrefix + strconv.Itoa(int(from))
		client := request.Client{ID: id, Listener: image.NoListener}
		response, task := api.Handle(env, client, received)
		if response != nil {
			return response, interbroker.Work{}
		}
		done := kit.AddressFor("done", func(message any) { answer(message.(request.Done).Body) })
		work := interbroker.Work{Spec: call.Spec(task, done, 0, &log)}
		if ordered, is := task.(call.Ordered); is {
			work.Begun = ordered.Send
		}
		return nil, work
	}
	return interbroker.Spec(options)
}

func (r *resources) reconcilerSpec() kit.Spec {
	options := reconciler.Options{
		NodeID: r.self, Image: r.current.Image, Controller: r.report.Controller,
		Routes: r.routes(), Offline: r.lost.Each, DiskFailed: r.lost.DiskFailed,
		Table: r.table, Moves: r.report.Moves, Leaders: r.leaders, Latest: &r.report.Plan,
		Disk: func() placement.Disk {
			sum, err := r.storage.shards.CapacityNow()
			if err != nil { // the janitor reports the error
				return placement.Disk{}
			}
			// Without the reserved blocks, the percentage is the one that df prints.
			return placement.Disk{Total: sum.Used + sum.Free, Free: sum.Free, Reserve: sum.Unusable}
		},
		Metadata: r.child(nameMetadata), Partitions: r.child(namePartitions),
		Raft: r.child(nameRaft),
		Settings: func() placement.Settings {
			settings := &r.policy.Config().Reconciler
			return placement.Settings{
				RepairAfter: settings.RepairAfter, DiskPercent: int(settings.DiskPercent),
				MovesPerNode: int(settings.MovesPerNode),
			}
		},
		Automatic: r.configuredMoves,
		MoveRate:  int64(cmp.Or(r.options.Config.Reconciler.MoveRate, throttle.MinMoveRate)),
		Static:    r.report.Static, Log: r.options.Log,
	}
	if r.peers != nil {
		options.Peers = r.peers
	}
	return reconciler.Spec(options)
}

func (r *resources) localSpec() kit.Spec {
	return localactor.Spec(localactor.Options{
		Env: r.shared.Env, Sessions: r.shared.Sessions, Budget: r.shared.Budget, Listener: image.NoListener,
		Log: r.options.Log,
	})
}

func (r *resources) exporterSpec() kit.Spec { return exporter.Spec(r.table, r.options.Log) }

func (r *resources) eventLogSpec() kit.Spec {
	return eventlog.Spec(eventlog.Options{
		Node: r.self, Recorder: r.report.Events, Process: r.eventLog.process, Peers: r.peers,
		Log: r.options.Log, FS: r.options.FS, Dir: r.storage.home.Dir.Path("events"),
		LacksSpace: r.storage.home.Space.Scarce,
	})
}
