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
	"github.com/chronik-go/chronik/actors/metadata/image/systemtopics"
	"github.com/chronik-go/chronik/actors/metadata/image/users"
	"github.com/chronik-go/chronik/actors/metadata/placement"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/raftactor/resync"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options holds the dependencies and settings of the metadata actor.
type Options struct {
	NodeID    int32
	Directory [16]byte         // id of the data directory
	Endpoints []image.Endpoint // where clients reach this broker; if empty, Announce sets them
	Rack      string
	ClusterID string            // the data directory's cluster; if "", a new cluster generates an id
	Features  map[string]int32  // initial feature levels of a new cluster
	First     users.Account     // first user of a new cluster, with all permissions; optional
	Supported features.Ranges   // feature levels that this broker supports
	Static    map[string]string // configs of the configuration file by Kafka's names
	FS        vfs.FS
	Dir       string      // directory of the metadata snapshots
	Raft      kit.Address // host of the Raft groups
	Current   *Current    // where images are published
	Random    io.Reader   // for topic and cluster ids
	Log       zerolog.Logger

	// The following fields are needed in a cluster of several nodes. Peers is nil on a single node.
	Peers       Peers
	Identity    Identity   // of the data directory
	Configured  []int32    // nodes that bootstrap the cluster together, including this one
	RaftAddress string     // where the other nodes reach this one
	Join        []string   // addresses of the cluster to join; with any, the node never bootstraps
	Discoverer  Discoverer // may be nil without Join
	Self        *link.Self
	Replicas    kit.Address     // receives CheckDiskReplacement; may be zero
	Health      *health.Monitor // may be nil

	AdmitReplicas func(node int32, held, wanted int) error // see controller.Cluster
	IsOn          func(systemtopics.Feature) bool          // see controller.Cluster
}

// Actor keeps the metadata. See the package comment for its card.
type Actor struct {
	options         Options
	planner         *controller.Planner
	core            kit.Address // the Raft group of the metadata log
	started         bool        // the group runs, or will once the peers have responded
	opened          bool        // the group is started
	peerWaitExpired bool        // the wait for the peers has timed out
	ready           bool        // this replica leads and takes proposals
	informed        bool        // a LeaderChanged has arrived, so a described status may be stale
	image           *image.Image
	subscribers     []kit.Address
	reconciler      kit.Address // the subscriber that has set Subscribe.Reconciler
	proposals       proposals
	ids             producerIDs
	membership      membership
	bootstrap       bootstrap
	search          search
	told            bootstrapStatus    // the status last sent to the peers
	loggedWait      string             // the reason that was logged last
	differing       map[int32]bool     // peers that have other [[peers]] configured
	removals        removals           // brokers that are being unregistered
	voting          []uint64           // voters as last described for a removal; nil if unknown
	voterPoll       voterPoll          // polls the voters while a promotion is pending
	ledTerm         uint64             // the last term in which this replica was ready to lead
	wanted          group.Want         // the target membership last sent to the group
	linked          raftactor.SetPeers // the peer list last sent to the links
	asked           int32              // the member last used in place of an unknown leader
	quorums         kit.Pending[uint64, quorumCaller]
	versionWaits    map[uint64]*versionWait // by token
	versionCalls    []versionCall
	timerAt         time.Time // when the timer of tick goes off
	timers          resync.Timers
	links           resync.Links
	answers         resync.Inbox[link.Returned] // to forwarded changes
	observed        observed
	attempts        attempts
}

// Spec returns how to spawn the actor. It fails on options that it cannot work with.
func Spec(options Options) (kit.Spec, error) {
	planner, err := controller.NewPlanner(options.NodeID, options.Static, options.Random)
	if err != nil {
		return kit.Spec{}, err
	}
	var cluster controller.Cluster
	if options.Peers != nil {
		cluster = clusterOf(options.NodeID, options.Peers, options.Health)
	}
	cluster.AdmitReplicas, cluster.IsOn = options.AdmitReplicas, options.IsOn
	planner = planner.In(cluster)
	if len(options.Configured) == 0 {
		options.Configured = []int32{options.NodeID}
	}
	options.Configured = slices.Sorted(slices.Values(options.Configured))
	return kit.Spec{
		New: func() kit.Actor { return newActor(options, planner) }, Log: &options.Log,
		Hang: kit.HangPolicy{Then: kit.Replace, Affects: kit.AllCallers, Disk: true},
	}, nil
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
		ids:        producerIDs{waiting: kit.NewStash(maxWaitingForIDs)},
		membership: membership{endpoints: options.Endpoints},
		bootstrap: bootstrap{
			node:       options.NodeID,
			directory:  image.TopicID(options.Directory).String(),
			configured: options.Configured,
			peers:      make(map[int32]bootstrapStatus),
			met:        make(map[int32]bool),
			members:    make(map[int32]bool),
			before:     heard,
			joins:      len(options.Join) > 0,
			listening:  len(options.Configured) == 1,
		},
		search:       search{reasons: make(map[string]string)},
		differing:    make(map[int32]bool),
		removals:     make(removals),
		versionWaits: make(map[uint64]*versionWait),
	}
}

// clusterOf returns the state of the brokers as the links and the health monitor know it.
func clusterOf(self int32, peers Peers, monitor *health.Monitor) controller.Cluster {
	routes := health.Routes{Self: self, View: monitor.View, Peers: peers}
	return controller.Cluster{
		Alive:   routes.Runs,
		Fitness: func(node int32) placement.Fitness { return FitnessOf(routes, node) },
		Directory: func(node int32) (string, bool) {
			hello, up := peers.Hello(node)
			return hello.Directory, up
		},
	}
}

// FitnessOf returns what the health of a node means for placement.
func FitnessOf(routes health.Routes, node int32) placement.Fitness {
	switch grade := routes.View().Node(node).Grade; {
	case routes.Unfit(node):
		return placement.Stalled
	case grade == health.Impaired:
		return placement.Impaired
	case grade != health.Healthy:
		return placement.FitToFollow
	}
	return placement.Fit
}

// Receive implements kit.Actor.
func (a *Actor) Receive(c *kit.Context) {
	a.timers.Observe(c)
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Submit:
		a.onSubmit(c, m)
	case AwaitPeers:
		a.onAwaitPeers(c, m)
	case AllocateProducerID:
		a.onAllocate(c, m)
	case Subscribe:
		a.onSubscribe(c, m)
	case Announce:
		a.onAnnounce(c, m)
	case Bootstrap:
		a.onBootstrap(c, m)
	case applied:
		a.onApplied(c, m)
	case group.Proposed:
		a.onProposed(c, m)
	case DiskReplacementChecked:
		a.onDiskChecked(c, m)
	case raftactor.Started:
		a.onGroupStarted(c, m)
	case raftactor.Described:
		a.onDescribed(c, m)
	case raftactor.Offline:
		a.onOffline(c, m)
	case raftactor.Online:
		a.publishOffline(c, nil)
	case group.LeaderChanged:
		a.onLeaderChanged(c, m)
	case DescribeQuorum:
		a.onDescribeQuorum(c, m)
	case group.MembersDescribed:
		a.onMembersDescribed(c, m)
	case group.ReplicaDescribed:
		a.onReplicaState(c, m)
	case group.CaughtUp:
		a.onCaughtUp(c)
	case link.Up:
		a.onUp(c, m)
	case link.Down:
		a.onDown(c, m)
	case link.Greeted:
		a.onGreeted(c, m.Hello)
	case link.Refused:
		a.onRefused(c, m)
	case Discovered:
		a.onDiscovered(c, m)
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
		a.receiveTimer(c)
	}
}

// receiveTimer handles the actor's own timer messages.
func (a *Actor) receiveTimer(c *kit.Context) {
	switch m := c.Message().(type) {
	case resync.Tick:
		a.onResync(c)
	case tick:
		a.onTick(c)
	case versionWaitExpired:
		a.endVersionWait(m.token)
	case peerWaitExpired:
		a.onPeerWaitExpired(c)
	case listenExpired:
		a.onListenExpired(c)
	case discover:
		a.discover(c)
	case flush:
		a.flush(c)
	case sweep:
		a.onSweep(c)
	case rejoin:
		a.onRejoin(c)
	case checkRegistration:
		a.onCheckRegistration(c)
	case leave:
		a.onLeave(c, m)
	case recount:
		a.onRecount(c)
	case logWaitReason:
		a.onLogWaitReason(c, m)
	}
}
