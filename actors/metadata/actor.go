package metadata

import (
	"io"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/controller"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/features"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Options are the parts that the actor needs.
type Options struct {
	NodeID    int32
	Directory [16]byte         // id of the data directory
	Endpoints []image.Endpoint // where clients reach this broker; if empty, Announce tells
	Rack      string
	ClusterID string            // that the data directory belongs to; "" lets a new cluster draw one
	Features  map[string]int32  // levels that a new cluster begins with
	First     users.Account     // who may log in to a new cluster and do everything there; no name: nobody
	Supported features.Ranges   // levels that this broker serves
	Static    map[string]string // configs of the configuration file by Kafka's names
	FS        vfs.FS
	Dir       string      // of the metadata snapshots
	Raft      kit.Address // host of the Raft groups
	Current   *Current    // where images are published
	Random    io.Reader   // for topic and cluster ids
	Log       zerolog.Logger

	// Needed in a cluster of several nodes; Peers is nil on a single one.
	Peers       Peers
	Identity    Identity // of the data directory
	Configured  []int32  // nodes that found the cluster together, this one among them
	RaftAddress string   // that the other nodes reach this one at
	Self        *link.Self
	Replicas    kit.Address // takes Spare; zero: not available
	// Learning returns the brokers whose replicas of a group lack data yet, as its leader says; nil: not known.
	Learning func(wal.GroupID) []int32
}

// Actor keeps the metadata. See the package comment for its card.
type Actor struct {
	options     Options
	planner     *controller.Planner
	core        kit.Address // of the metadata log's group
	started     bool        // so is the group, or it will be once this node has heard from its peers
	opened      bool        // the group is started
	unheard     bool        // the peers have had time enough to be heard
	ready       bool        // this replica leads and takes proposals
	informed    bool        // the group has told this actor who leads: its status may be older
	image       *image.Image
	caughtUp    bool // the image had everything of the log once
	subscribers []kit.Address
	proposals   proposals
	ids         producerIDs
	membership  membership
	forming     forming
	told        standing           // to the peers
	waits       string             // the published reason for waiting
	remarked    string             // the logged one
	differing   map[int32]bool     // peers with other nodes in their configuration
	departing   departing          // brokers that are about to leave
	voting      []uint64           // in the metadata log, as it said to the last of them; nil: not known
	counting    counting           // of the votes, while one is missing
	emptying    emptying           // the one that is to be without replicas first
	wanted      group.Want         // that the group was told last
	linked      raftactor.SetPeers // the last one sent to the links
	asked       int32              // the member that was asked last for the leader's sake
	quorums     kit.Pending[uint64, quorumAsker]
	sweeping    bool      // a sweep is on its way
	retrying    bool      // a flush is on its way
	timer       kit.Timer // goes off at the earliest deadline
	timerAt     time.Time
}

// Spec returns how to spawn the actor. It fails on options that it cannot work with.
func Spec(options Options) (kit.Spec, error) {
	planner, err := controller.NewPlanner(options.NodeID, options.Static, options.Random)
	if err != nil {
		return kit.Spec{}, err
	}
	if options.Peers != nil {
		planner = planner.In(clusterOf(options.Peers, options.Learning))
	}
	options.Configured = slices.Sorted(slices.Values(options.Configured))
	return kit.Spec{New: func() kit.Actor { return newActor(options, planner) }, Log: &options.Log}, nil
}

func newActor(options Options, planner *controller.Planner) *Actor {
	var heard []int32
	if options.Identity != nil {
		heard = options.Identity.Heard()
	}
	return &Actor{
		options:    options,
		planner:    planner,
		image:      options.Current.Image(),
		caughtUp:   options.Current.caughtUp.Load(),
		ids:        newProducerIDs(),
		waits:      options.Current.Waits(),
		membership: membership{endpoints: options.Endpoints},
		forming: forming{
			node:       options.NodeID,
			directory:  image.TopicID(options.Directory).String(),
			configured: options.Configured,
			peers:      make(map[int32]standing),
			met:        make(map[int32]bool),
			members:    make(map[int32]bool),
			before:     heard,
		},
		differing: make(map[int32]bool),
		departing: make(departing),
	}
}

// clusterOf returns the state of the brokers as the links know it, and that of their replicas.
func clusterOf(peers Peers, learning func(wal.GroupID) []int32) controller.Cluster {
	return controller.Cluster{
		Alive: peers.Alive,
		Directory: func(node int32) (string, bool) {
			hello, up := peers.Hello(node)
			return hello.Directory, up
		},
		Learning: learning,
	}
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Submit:
		a.onSubmit(c, m)
	case AllocateProducerID:
		a.onAllocate(c, m)
	case Subscribe:
		a.onSubscribe(c, m)
	case Announce:
		a.onAnnounce(c, m)
	case Found:
		a.onFound(c, m)
	case applied:
		a.onApplied(c, m)
	case group.Proposed:
		a.onProposed(c, m)
	case Spared:
		a.onSpared(c, m)
	case raftactor.Started:
		a.onGroupStarted(c, m)
	case raftactor.Described:
		a.onDescribed(c, m)
	case raftactor.Offline:
		a.onOffline(c, m)
	case group.LeaderChanged:
		a.onLeaderChanged(c, m)
	case DescribeQuorum:
		a.onDescribeQuorum(c, m)
	case group.MembersDescribed:
		a.onMembersDescribed(c, m)
	case group.StandingDescribed:
		a.onStandingDescribed(c, m)
	case group.CaughtUp:
		a.onCaughtUp(c)
	case link.Up:
		a.onUp(c, m)
	case link.Down:
		a.onDown(c, m)
	case link.Greeted:
		a.onGreeted(c, m.Hello)
	case link.Refused:
		a.onGreeted(c, m.By)
	case link.Noticed:
		a.onNoticed(c, m)
	case link.Incoming:
		a.onIncoming(c, m)
	case link.Returned:
		a.onReturned(c, m)
	case kit.Terminated:
		a.onTerminated(m)
	case kit.Stopping:
		a.onStopping(c)
	default:
		a.receiveReminder(c)
	}
}

// receiveReminder takes what the actor has told itself to do later.
func (a *Actor) receiveReminder(c *kit.Context) {
	switch m := c.Message().(type) {
	case tick:
		a.onTick(c)
	case unheard:
		a.onUnheard(c)
	case flush:
		a.onFlush(c)
	case sweep:
		a.onSweep(c)
	case rejoin:
		a.onRejoin(c)
	case forsaken:
		a.onForsaken(c)
	case leave:
		a.onLeave(c, m)
	case recount:
		a.onRecount(c)
	case remark:
		a.onRemark(c, m)
	}
}
