package replicamanager

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/events"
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
	"github.com/chronik-go/chronik/raftactor/resync"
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
	// SpreadAtOnce puts replicas on further shards even while a rolling upgrade can be rolled back.
	SpreadAtOnce bool
	// Deleted reports whether the topic of a group in a WAL is known to have been deleted.
	Deleted func(wal.GroupID) bool
	// Configure derives the effective configuration of a topic from the image.
	Configure func(*image.Image, *image.Topic) *partition.Config
	// Moved receives a Moved message whenever any partition of the cluster changes leader. It may be zero.
	Moved kit.Address
	// RetentionInterval is the time between two retention sweeps.
	RetentionInterval time.Duration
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
	// Cleaner configures log compaction, which nil disables. The manager sets its Table and EraseAfter.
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

// Actor is the manager. See the package comment for its card.
type Actor struct {
	options       Options
	image         *image.Image // nil until the metadata log has caught up after startup
	behind        bool         // images were skipped, so the next one is reconciled in full
	names         map[string]*hosted
	stash         map[string]*hosted             // replicas waiting for the child of the same name to stop
	followed      map[image.TopicID]*image.Topic // the topics as they were when their groups were tracked
	cleared       bool                           // the scan for stray directories has run
	strays        map[wal.GroupID]stray
	unknown       unknownGroups
	leaderWaiters leaderWaiters

	tracked      map[wal.GroupID]*trackedPartition
	fullSyncs    map[int32]map[wal.GroupID]struct{} // by node: groups in its full sync so far
	unannounced  map[wal.GroupID]struct{}           // groups whose leadership is yet to be announced
	refreshAfter time.Duration                      // current backoff of the refreshLeaders timer
	completing   map[wal.GroupID]removalReport
	barrier      readBarrier
	transfers    pendingTransfers
	expiring     map[wal.GroupID]events.Event // the deletions that the last retention sweep has proposed

	linked      map[int32]time.Time // by node: when its link last came up
	knownRoutes map[int32]route
	paths       map[int32]int32 // by node: the neighbour that delivered its last announcement

	context   *kit.Context // only for guard and for publishing events
	timers    resync.Timers
	links     resync.Links
	ticks     int
	published uint64              // the version of the node's image at the last tick
	repeats   map[wal.GroupID]int // how often a leadership is yet to be announced again

	transferQueue []wal.GroupID // groups whose leadership is to go to another node, the oldest first

	recovery  recovery
	moves     moves
	witnesses witnesses
	cleaner   kit.Spec
	cleaning  kit.Restarts // restart backoff of the cleaner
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
		one := *options.Cleaner
		one.Table, one.EraseAfter = options.Table, options.EraseAfter
		cleaning = cleaner.Spec(one)
	}
	return kit.Spec{
		New: func() kit.Actor {
			return &Actor{
				cleaner: cleaning, cleaning: cleanerRestarts,
				options: options, names: map[string]*hosted{}, stash: map[string]*hosted{},
				followed: map[image.TopicID]*image.Topic{}, strays: map[wal.GroupID]stray{},
				tracked: map[wal.GroupID]*trackedPartition{}, fullSyncs: map[int32]map[wal.GroupID]struct{}{},
				unannounced: map[wal.GroupID]struct{}{},
				repeats:     map[wal.GroupID]int{},
				completing:  map[wal.GroupID]removalReport{},
				recovery:    newRecovery(), witnesses: newWitnesses(), moves: newMoves(),
				knownRoutes: map[int32]route{}, paths: map[int32]int32{},
			}
		},
		Log:  &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers, Disk: true},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	a.timers.Observe(c)
	a.moves.placing = nil
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case Reconfigure:
		a.configureAll()
	case AwaitLeaders:
		a.onAwaitLeaders(m)
	case partition.Led:
		a.onLed(c, m)
	case partition.Deleted:
		a.onDeleted(c, m)
	case resync.Tick:
		a.onResync(c)
	case kit.ChildFailed:
		a.onChildFailed(c, m)
	case kit.Terminated:
		a.onTerminated(c, m)
	case rebuild:
		a.onRebuild(c, m)
	case clean:
		a.spawnCleaner(c)
	case resubscribe:
		a.subscribe(c)
	case placeAgain:
		a.onPlaceAgain(c)
	case sweepFolders:
		a.onSweepFolders(c)
	case sweep:
		a.onRetain(c)
	case group.Proposed:
		if m.Token&confirmToken != 0 {
			a.onConfirmed(c, m)
		} else {
			a.onRetained(c, m)
		}
	case raftactor.Stopped:
		if !a.onWitnessStopped(c, m) {
			a.onStrayForgotten(c, m)
		}
	case kit.Stopping:
		a.onStopping(c)
	default:
		a.receiveStorage(c, m)
	}
}

// receiveStorage handles the messages about disks, moves between shards, and stray records.
func (a *Actor) receiveStorage(c *kit.Context, message any) {
	switch m := message.(type) {
	case GiveUpDisk:
		a.onGiveUpDisk(c, m)
	case AlterLogDirs:
		a.onAlterLogDirs(c, m)
	case walactor.Loaded:
		if m.Token&moveToken != 0 {
			a.onSourceLoaded(c, m)
		} else {
			a.onUnknownGroupLoaded(c, m)
		}
	case walactor.Appended:
		a.onDestinationWritten(c, m)
	case copyStray:
		a.onCopyStray(c)
	default:
		a.receiveCluster(c, m)
	}
}

// receiveCluster handles the messages that occur only in a cluster of several nodes.
func (a *Actor) receiveCluster(c *kit.Context, message any) {
	switch m := message.(type) {
	case link.Up:
		a.onUp(c, m)
	case link.Down:
		a.onDown(c, m)
	case link.Noticed:
		a.onNoticed(c, m, m.From)
	case link.Relayed:
		a.onNoticed(c, m.Noticed, m.Via)
	case health.Changed:
		a.followRoutes(c, m.After)
	case announce:
		a.onAnnounce()
	case refreshLeaders:
		a.onRefreshLeaders(c)
	case metadata.Submitted:
		a.onCompleted(c, m)
	case complete:
		a.onComplete(c, m)
	case replyOverdue:
		panic(errReplyLost)
	case stopOverdue:
		delete(a.witnesses.stopping, m.group)
	case retryBarrier:
		a.sendBarrier(c)
	case transferQueued:
		a.onTransferQueued(c)
	case balance:
		a.onBalance(c)
	case checkWitnesses:
		a.onCheckWitnesses(c)
	case raftactor.Started:
		a.onWitnessStarted(c, m)
	case raftactor.Described:
		a.onWitnessesDescribed(c, m)
	case raftactor.Offline:
		a.onWitnessOffline(c, m)
	case TransferLeadership:
		a.onTransferLeadership(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case ForceRemove:
		a.onCheckRequest(c, m, m.Broker)
	case metadata.CheckDiskReplacement:
		a.onCheckRequest(c, m, m.Broker)
	case checkQuorumLoss:
		a.onCheckQuorumLoss(c)
	case group.ReplicaDescribed:
		a.onReplicaState(c, m)
	case stateDeadline:
		a.finishQuery(c, m.number)
	case group.Transferred:
		a.onTransferred(c, m)
	case link.Returned:
		a.onReturned(c, m)
	}
}
