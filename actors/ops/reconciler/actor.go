package reconciler

import (
	"iter"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/actors/partition/mover"
	"github.com/chronik-go/chronik/actors/partition/replicamanager"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/wal"
)

// Options holds the dependencies and settings of the reconciler.
type Options struct {
	NodeID     int32
	Image      func() *image.Image
	Controller func() int32
	Peers      Peers // nil on a node without peers
	Routes     health.Routes
	Offline    iter.Seq2[wal.GroupID, uint64] // raftactor.OfflineReplicas.Each
	DiskFailed func(wal.GroupID, uint64) bool // raftactor.OfflineReplicas.DiskFailed; may be nil
	Table      *partition.Table
	Moves      *mover.Table
	Leaders    *partition.Leaders
	Disk       func() placement.Disk // all disks together, without Disk.Replicas
	Latest     *Latest               // where the summary of the newest Report is published

	Metadata, Partitions, Raft kit.Address

	Settings func() placement.Settings // its field Automatic is ignored
	Static   map[string]string         // the static broker configs
	// Automatic overrides the switch in the image, unless it is image.MovesUndecided.
	Automatic func() image.AutomaticMoves
	MoveRate  int64 // bytes per second, for the first estimate of the time left; not positive if unlimited
	Log       zerolog.Logger
}

// Peers is the reconciler's view of the links to the other nodes.
type Peers interface {
	Hello(node int32) (link.Hello, bool) // of a node whose link is up
}

// Actor is the reconciler. See the package comment for its card.
type Actor struct {
	options  Options
	caughtUp bool // the image has everything that was committed before this node started
	liveness liveness
	offline  map[placement.Replica]time.Time // since when
	usage    usage
	progress progress
	removals map[int32]*removal

	token      uint64
	submitted  map[uint64]struct{}        // the moves of the last round that the controller has not answered
	findings   *controller.RecordFindings // of the last round, until they are submitted
	describing map[uint64]Describe        // requests that were passed on to the controller
	report     Report                     // of the last round
	reported   time.Time
	obstacles  map[int32]bool // the nodes whose obstacles have been logged

	changed time.Time    // when the image, the controller or a link last changed
	timer   kit.Reminder // of the next round
	soon    bool         // the timer was set because something has changed

	submittedAt time.Time // of the last plan
}

// round is the timer message that starts a round.
type round struct{}

// look is the timer message at which the actor notes for how long nodes and disks have been offline.
type look struct{}

const lookInterval = 3 * time.Second

// Spec returns how to spawn the reconciler.
func Spec(options Options) kit.Spec {
	return kit.Spec{
		Log: &options.Log,
		New: func() kit.Actor {
			return &Actor{
				options: options, liveness: liveness{}, progress: progress{}, removals: map[int32]*removal{},
				submitted: map[uint64]struct{}{}, describing: map[uint64]Describe{},
				token: kit.Random.Uint64() >> 2, // replies to an earlier actor of this name match no token
			}
		},
		// A replaced turn may still store its summary in Latest, until the next round or poll overwrites it.
		Hang: kit.HangPolicy{Then: kit.Replace},
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		c.Every(lookInterval, look{})
		c.Follow(a.options.Metadata, metadata.Subscribe{Who: c.Self(), Reconciler: true})
		if a.options.Peers != nil {
			c.Follow(a.options.Raft, raftactor.Subscribe{Who: c.Self()})
		}
	case look:
		a.observe(a.options.Image(), c.Now())
		a.checkOffline(c)
	case metadata.ImageChanged:
		a.onImageChanged(c, m)
	case metadata.ControllerChanged, link.Up, link.Down, health.Changed:
		a.onChange(c)
	case round:
		a.onRound(c)
	case metadata.Submitted:
		a.onSubmitted(c, m)
	case replicamanager.ForceRemoved:
		a.onForceRemoved(m)
	case Describe:
		a.onDescribe(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case link.Returned:
		a.onReturned(c, m)
	case kit.Stopping:
		for _, waiting := range kit.InOrder(a.describing) {
			waiting.Refuse(kit.ErrStopped)
		}
	}
}

func (a *Actor) onImageChanged(c *kit.Context, m metadata.ImageChanged) {
	a.caughtUp = a.caughtUp || m.CaughtUp
	a.onChange(c)
}

func (a *Actor) nextToken() uint64 {
	a.token++
	return a.token
}

// controls reports whether this node is the controller.
func (a *Actor) controls() bool { return a.caughtUp && a.options.Controller() == a.options.NodeID }
