package replicamanager

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/cleaner"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/datadir"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Options holds the dependencies and settings of the replica manager.
type Options struct {
	NodeID int32
	// Directory is the id of this node's data directory. If the node's registration names another
	// directory, the node hosts no replicas: either the image predates the loss of its disk, or another
	// node uses the same node id. The zero value disables the check.
	Directory [16]byte
	Table     *partition.Table
	Leaders   *partition.Leaders
	Metadata  kit.Address
	Current   *metadata.Current // shows whether an image was lost; may be nil
	Peers     Peers             // nil on a node without peers
	Raft      kit.Address       // the host of the Raft groups
	Shards    *shard.Set
	// Moves has the same Shards. If it is nil, the moves are not published, and no disk is cordoned.
	Moves *mover.Table
	// Partitions has the options of the replicas on each shard.
	Partitions map[*shard.Shard]*partition.Options
	// Deleted reports whether the topic of a group in a WAL is known to have been deleted.
	Deleted func(wal.GroupID) bool
	// Configure derives the effective configuration of a topic from the image.
	Configure func(*image.Image, *image.Topic) *partition.Config
	// Moved receives a Moved message whenever any partition of the cluster changes leader. It may be zero.
	Moved kit.Address
	// RetentionInterval is the time between two retention sweeps.
	RetentionInterval time.Duration
	// Suspension returns the topics that a sweep and the cleaner leave alone. It may be nil.
	Suspension func() image.Suspension
	// ProducerExpiration returns how long the state of an idle producer is kept
	// (producer.id.expiration.ms). If it is nil, DefaultProducerExpiration applies.
	ProducerExpiration func() time.Duration
	Health             *health.Monitor // may be nil
	// BalanceInterval is the time between two rounds of preferred leader election. Zero means
	// DefaultBalanceInterval.
	BalanceInterval time.Duration
	// EraseAfter is the deadline of deleted records (storage.erase_after). Zero means none.
	EraseAfter time.Duration
	// FindKeptFolders is called several times within EraseAfter. It may use the disk, and may be nil.
	FindKeptFolders func()
	// Cleaner configures log compaction, which nil disables. The manager sets the fields that both have.
	Cleaner *cleaner.Options
	Log     zerolog.Logger

	view func() *health.View // Health.View, except in tests
}

// DefaultProducerExpiration is Kafka's default for producer.id.expiration.ms.
const DefaultProducerExpiration = 24 * time.Hour

// DefaultBalanceInterval gives a node that has come back time to catch up before it leads again.
const DefaultBalanceInterval = 10 * time.Second

// Peers is the manager's view of the links to other nodes. Leaving reports whether a node has announced its
// controlled shutdown.
type Peers interface {
	Alive(node int32) bool
	Leaving(node int32) bool
	Hello(node int32) (link.Hello, bool) // of a node whose link is up
	Nodes() []int32
	Link(node int32) kit.Address // takes link.Notice and link.Call
}

// Actor is the manager. See the package comment for its card, and for what each part owns.
//
// A manager that hangs is replaced at once. So its parts use kit.Context.Guard for their writes to files and
// tables, and also for their reads of those parts of the tables that have no lock.
type Actor struct {
	options    Options
	ticks      int
	moveTokens uint64 // counts the requests of moves to a WAL
	cleaner    kit.Spec
	cleaning   kit.Restarts // restart backoff of the cleaner

	// Each part uses only parts above it.
	cluster       clusterView
	index         groupIndex
	places        shardPlaces
	actors        replicaActors
	tracker       leaderTracker
	balancer      leaderBalancer
	transfers     pendingTransfers
	requests      moveRequests
	planner       shardPlanner
	unknown       unknownGroups
	leftovers     leftovers
	strays        strays
	witnesses     witnesses
	reassignments reassignments
	recovery      recovery
	retention     retention
}

// Spec returns how to spawn the manager.
func Spec(options Options) kit.Spec {
	if options.BalanceInterval <= 0 {
		options.BalanceInterval = DefaultBalanceInterval
	}
	if options.ProducerExpiration == nil {
		options.ProducerExpiration = func() time.Duration { return DefaultProducerExpiration }
	}
	if options.view == nil {
		options.view = options.Health.View
	}
	if options.Leaders == nil {
		options.Leaders = partition.NewLeaders()
	}
	if options.Moves == nil {
		options.Moves = mover.NewTable(options.Shards, nil)
	}
	var cleaning kit.Spec
	if options.Cleaner != nil {
		compaction := *options.Cleaner
		compaction.Table, compaction.EraseAfter = options.Table, options.EraseAfter
		compaction.Suspension = options.Suspension
		cleaning = cleaner.Spec(compaction)
	}
	return kit.Spec{
		New:  func() kit.Actor { return &Actor{options: options, cleaner: cleaning, cleaning: cleanerRestarts} },
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers, Disk: true},
	}
}

// connect builds the parts. It waits for the first turn, since some of them need the context.
func (a *Actor) connect(c *kit.Context) {
	o := &a.options
	cluster, index, places, actors, planner := &a.cluster, &a.index, &a.places, &a.actors, &a.planner
	a.cluster = clusterView{
		self: o.NodeID, directory: o.Directory, metadata: o.Metadata, peers: o.Peers,
		routes: health.Routes{Self: o.NodeID, View: o.view, Peers: o.Peers},
		linked: map[int32]time.Time{}, downSince: map[int32]time.Time{},
	}
	a.index = groupIndex{
		context: c, table: o.Table, leaders: o.Leaders, raft: o.Raft,
		followed: map[image.TopicID]*image.Topic{}, tracked: map[wal.GroupID]*trackedPartition{},
	}
	a.places = shardPlaces{context: c, cluster: cluster, index: index, shards: o.Shards, options: o.Partitions}
	a.actors = replicaActors{cluster, index, places, map[string]*hosted{}, map[string]*hosted{}}
	a.tracker = leaderTracker{
		cluster: cluster, index: index, moved: o.Moved, knownRoutes: map[int32]route{},
		announcer: announcer{
			cluster: cluster, index: index, unannounced: map[wal.GroupID]struct{}{}, repeats: map[wal.GroupID]int{},
			fullSyncs: map[int32]map[wal.GroupID]struct{}{}, paths: map[int32]int32{},
		},
	}
	a.balancer = leaderBalancer{cluster: cluster, index: index, actors: actors, health: o.Health}
	a.requests = moveRequests{
		places: places, requested: map[string]string{}, preferred: map[string]string{},
		pins: pins{Pins: datadir.Pins{Partitions: map[string]bool{}}},
	}
	a.planner = shardPlanner{
		cluster: cluster, index: index, places: places, requests: &a.requests, table: o.Moves, ticks: &a.ticks,
		backoffs: map[string]moveBackoff{}, overheads: map[string]int64{},
		givenUp: map[wal.GroupID]bool{}, byName: map[string]*move{},
	}
	a.unknown = unknownGroups{cluster: cluster, index: index, places: places}
	a.leftovers = leftovers{
		context: c, cluster: cluster, index: index, places: places, planner: planner, actors: actors,
		unknown: &a.unknown, ticks: &a.ticks, workers: map[string]*worker{}, removalDue: map[*mover.Leftover]int{},
	}
	a.strays = strays{
		cluster: cluster, index: index, places: places, actors: actors, leftovers: &a.leftovers,
		unknown: &a.unknown, deleted: o.Deleted, forgetting: map[wal.GroupID]stray{},
	}
	a.witnesses = witnesses{
		cluster: cluster, index: index, places: places, planner: planner, actors: actors,
		begun: map[wal.GroupID]bool{}, stopping: map[wal.GroupID]stoppingWitness{},
		failed: map[wal.GroupID]witnessFailure{},
	}
	a.reassignments = reassignments{
		cluster: cluster, actors: actors, balancer: &a.balancer, witnesses: &a.witnesses,
		completing: map[wal.GroupID]removalReport{}, nextBarrier: map[wal.GroupID]uint64{},
	}
	a.recovery = recovery{
		cluster: cluster, index: index, places: places, planner: planner,
		checks: map[uint64]*quorumCheck{}, queries: map[uint64]*stateQuery{}, calls: map[uint64]*quorumCheck{},
		needOperator: map[string]struct{}{},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	a.planner.placing = nil
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case Reconfigure:
		a.configureAll(c)
	case AwaitLeaders:
		a.tracker.onAwaitLeaders(m)
	case partition.Led:
		a.onLed(c, m)
	case partition.Deleted:
		a.onDeleted(c, m)
	case tick:
		a.onTick(c)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case rebuild:
		a.actors.onRebuild(c, m)
	case clean:
		a.spawnCleaner(c)
	case placeAgain:
		a.onPlaceAgain(c)
	case sweepFolders:
		a.strays.sweep(c, a.options.FindKeptFolders)
	case sweep:
		a.retention.sweep(c, &a.index, a.options.ProducerExpiration())
	case group.Proposed:
		if m.Token&confirmToken != 0 {
			a.reassignments.onConfirmed(c, m)
		} else {
			a.retention.onProposed(c, m)
		}
	case raftactor.Stopped:
		a.onGroupStopped(c, m)
	default:
		a.receiveStorage(c, m)
	}
}

// receiveStorage handles the messages about disks, moves between shards, and stray records.
func (a *Actor) receiveStorage(c *kit.Context, message any) {
	switch m := message.(type) {
	case GiveUpDisk:
		a.recovery.onGiveUpDisk(c, m)
	case AlterLogDirs:
		a.onAlterLogDirs(c, m)
	case walactor.Loaded:
		if m.Token&moveToken != 0 {
			a.onSourceLoaded(c, m)
		} else {
			a.unknown.onLoaded(c, m)
		}
	case walactor.Appended:
		a.onDestinationWritten(c, m)
	case copyStray:
		a.unknown.onCopyStray(c)
	default:
		a.receiveCluster(c, m)
	}
}

// receiveCluster handles the messages that occur only in a cluster of several nodes.
func (a *Actor) receiveCluster(c *kit.Context, message any) {
	switch m := message.(type) {
	case link.Up:
		a.tracker.onUp(c, m)
	case link.Down:
		a.tracker.onDown(c, m)
	case link.Noticed:
		a.tracker.onNoticed(c, m, m.From)
	case link.Relayed:
		a.tracker.onNoticed(c, m.Noticed, m.Via)
	case health.Changed:
		a.tracker.followRoutes(c, m.After)
	case announce:
		a.tracker.announcer.flush()
	case refreshLeaders:
		a.onRefreshLeaders(c)
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case complete:
		a.reassignments.onComplete(c, m.group)
	case retryBarrier:
		a.reassignments.sendBarrier(c)
	case transferQueued:
		a.balancer.onTransferQueued(c)
	case balance:
		a.onBalance(c)
	case checkWitnesses:
		a.witnesses.check(c)
	case raftactor.Started:
		a.witnesses.onStarted(c, m)
	case raftactor.Described:
		a.witnesses.onDescribed(c, m)
	case raftactor.Offline:
		a.witnesses.onOffline(c, m)
	case TransferLeadership:
		a.onTransferLeadership(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case ForceRemove:
		a.recovery.onCheckRequest(c, m, m.Broker)
	case metadata.CheckDiskReplacement:
		a.recovery.onCheckRequest(c, m, m.Broker)
	case checkQuorumLoss:
		a.recovery.onCheckQuorumLoss(c)
	case group.ReplicaDescribed:
		a.recovery.onReplicaState(c, m)
	case stateDeadline:
		a.recovery.finishQuery(c, m.number)
	case group.Transferred:
		a.onTransferred(c, m)
	case link.Returned:
		a.onReturned(c, m)
	}
}

// onSubmitted passes a reply of the controller to the part that has asked.
func (a *Actor) onSubmitted(c *kit.Context, m metadata.Submitted) {
	switch {
	case m.Token&recoveryToken != 0:
		a.recovery.onReconfigured(c, m)
	case m.Token == barrierToken:
		a.reassignments.onReadBarrier(c, m)
	case m.Token != witnessToken: // The next check of the witnesses finds what is left to report.
		a.reassignments.onCompleted(c, m)
	}
}
