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
	"github.com/chronik-go/chronik/internal/capacity"
	"github.com/chronik-go/chronik/raftactor"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/raftactor/link"
	"github.com/chronik-go/chronik/storage/vfs"
)

// Options holds the dependencies and settings of the metadata actor.
type Options struct {
	NodeID    int32
	Directory [16]byte         // id of the data directory
	Identity  Identity         // of the data directory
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
	Configured  []int32    // nodes that bootstrap the cluster together, including this one
	RaftAddress string     // where the other nodes reach this one
	Join        []string   // addresses of the cluster to join; with any, the node never bootstraps
	Discoverer  Discoverer // may be nil without Join
	Self        *link.Self
	Replicas    kit.Address     // receives CheckDiskReplacement; may be zero
	Health      *health.Monitor // may be nil

	AdmitReplicas func(node int32, held, wanted int) error // see controller.Cluster
	Account       *capacity.Account                        // see controller.Cluster
	IsOn          func(systemtopics.Feature) bool          // see controller.Cluster
}

// Actor keeps the metadata. See the package comment for its card and its parts.
type Actor struct {
	options Options
	planner *controller.Planner
	core    kit.Address // the Raft group of the metadata log
	links   peerLinks
	data    dataDirectory

	// The local replica of the metadata log.
	logState
	leader      group.LeaderChanged // Ready says that this replica leads and takes proposals.
	status      *group.Status       // nil until the host has sent it
	informed    bool                // A LeaderChanged has been handled, so a described status may be stale.
	members     logMembers
	voterPoll   voterPoll
	subscribers subscribers

	// The place of this node in its cluster.
	statuses   statusExchange
	addresses  peerAddresses
	search     search
	membership membership
	loggedWait string // the reason for waiting that was logged last

	// The requests in progress.
	proposals                      proposals
	timer                          kit.Alarm // sends tick at timerAt
	timerAt                        time.Time
	nextFlush, nextSweep, nextJoin kit.Alarm
	ids                            producerIDs
	quorums                        kit.Pending[uint64, quorumCaller]
	versionWaits                   versionWaits
	versionCalls                   versionCalls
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
	cluster.AdmitReplicas, cluster.Account, cluster.IsOn = options.AdmitReplicas, options.Account, options.IsOn
	planner = planner.In(cluster)
	options.Current.planner.Store(planner)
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
	core, links := options.Raft.Child(CoreName), peerLinks{Peers: options.Peers, self: options.NodeID}
	data := dataDirectory{
		Identity: options.Identity, id: options.Directory, node: options.NodeID,
		hasPeers: len(options.Configured) > 1,
	}
	a := &Actor{
		options: options, planner: planner, core: core, links: links, data: data,
		logState:   logState{image: options.Current.Image()},
		statuses:   newStatusExchange(&options, links, data),
		addresses:  peerAddresses{options: &options, links: links},
		membership: membership{endpoints: options.Endpoints},
		ids:        producerIDs{waiting: kit.NewStash(maxWaitingForIDs)},
	}
	a.voterPoll = voterPoll{links: links, core: core, current: options.Current}
	a.members = logMembers{links: links, core: core, poll: &a.voterPoll, removals: make(removals)}
	a.search = search{
		options: &options, addresses: &a.addresses, data: data, reasons: make(map[string]string),
	}
	a.versionWaits = versionWaits{
		links: links, health: options.Health, open: make(map[uint64]*versionWait),
	}
	return a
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
	switch m := c.Message().(type) {
	case kit.Started:
		a.onStarted(c)
	case Submit:
		a.onSubmit(c, m)
	case AwaitPeers:
		a.versionWaits.begin(c, m, a.image, a.proposals.take())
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
		a.describe(c, quorumCaller{replyTo: m.ReplyTo, token: m.Token})
	case group.MembersDescribed:
		a.onMembersDescribed(c, m)
	case group.ReplicaDescribed:
		a.voterPoll.onReplicaState(c, m)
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
		a.subscribers.remove(m.Who)
	case kit.Stopping:
		a.onStopping(c)
	default:
		a.receiveTimer(c)
	}
}

// receiveTimer handles the actor's own timer messages.
func (a *Actor) receiveTimer(c *kit.Context) {
	switch m := c.Message().(type) {
	case startAgain:
		a.startGroup(c)
	case pollPeers:
		a.onPollPeers(c)
	case deposed:
		a.onDeposed(c, m)
	case tick:
		a.onTick(c)
	case versionWaitExpired:
		a.versionWaits.end(m.token)
	case peerWaitExpired:
		a.maybeOpenLog(c, true)
	case listenExpired:
		a.onListenExpired(c)
	case discover:
		a.search.discover(c, a.logState)
	case flush:
		a.flush(c)
	case sweep:
		a.onSweep(c)
	case rejoin:
		a.onRejoin(c)
	case checkRegistration:
		a.onCheckRegistration(c)
	case leave:
		a.members.describe(c, a.logState, m.token)
	case recount:
		a.voterPoll.onRecount(c)
	case logWaitReason:
		a.onLogWaitReason(c, m)
	}
}
