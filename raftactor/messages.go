package raftactor

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// Storage is the shard that keeps the Raft log of a replica. The zero value stands for Config.WAL and
// Config.Janitor.
type Storage struct {
	WAL, Janitor kit.Address
	Disk         Disk // nil if the node cannot do without it
}

// Spec describes a replica of a Raft group on this node.
type Spec struct {
	Group   wal.GroupID
	Name    string // unique on this node; the actor is called group-<name>
	Replica uint64 // the Raft id of this replica; not the node id, and never reused
	Storage Storage
	// Voters are the initial voters of a new group. They are ignored if the WAL already has the group. If
	// Voters is empty, the replica joins an existing group and waits for a snapshot from the leader.
	Voters []uint64
	// Preferred is the preferred leader, which campaigns first. 0 means no preference.
	Preferred uint64
	// Former are the groups that this one replaces after a quorum loss, newest first, and Term is the term in
	// which it starts; see group.Config.
	Former []wal.GroupID
	Term   uint64
	// DefersLoss, SkipsAfter and Adoptable are those of group.Config.
	DefersLoss bool
	SkipsAfter func(term uint64) int
	Adoptable  func(former wal.State) (_ *wal.State, ready bool)
	// Open opens the machine. It runs in the applier's turn, and again whenever the unit is rebuilt.
	Open applier.Open
	// Prompt, IsTransient and HasReaders are those of group.CoreConfig.
	Prompt      bool
	IsTransient func(data []byte) bool
	HasReaders  func() bool
	// AnySource says that the machine can continue a snapshot transfer from any replica, even one that lags.
	AnySource bool
	// Refuses keeps a follower from filling its disk. It may be nil.
	Refuses group.Refuses
	// Events gets group.LeaderChanged, Offline and Online.
	Events kit.Address
}

// Start asks the host to run a replica. The response, Started, comes as soon as the replica has an address.
// Leader changes are reported later, to Spec.Events.
type Start struct {
	Spec
	ReplyTo kit.Address
	Token   uint64
}

// Started answers Start. Core takes group.Propose; it stays valid when the unit is rebuilt.
type Started struct {
	Group wal.GroupID
	Core  kit.Address
	Token uint64
	Err   error // ErrExists, or kit.ErrStopped
	// Status is that of the replica. With ErrExists it is nil, unless what runs already is the same replica.
	Status *group.Status
}

// Refuse implements kit.Request.
func (m Start) Refuse(err error) { m.ReplyTo.Tell(Started{Group: m.Group, Token: m.Token, Err: err}) }

// Stop asks for a replica to be stopped. With Remove the write-ahead log forgets it; a group that is not
// running can be removed too. It is answered with Stopped when the machine is closed and, with Remove, the
// tombstone is durable.
type Stop struct {
	Group   wal.GroupID
	Remove  bool
	Storage Storage // of a group that is not running
	ReplyTo kit.Address
	Token   uint64
}

// Stopped answers Stop.
type Stopped struct {
	Group wal.GroupID
	Token uint64
	Err   error // the tombstone could not be written, or an error of kit
}

// Refuse implements kit.Request.
func (m Stop) Refuse(err error) { m.ReplyTo.Tell(Stopped{Group: m.Group, Token: m.Token, Err: err}) }

// Offline tells Spec.Events that a replica has failed and does not run again at once.
type Offline = group.Offline

// Online tells Spec.Events that an offline replica has been rebuilt and has caught up.
type Online struct{ Group wal.GroupID }

// DataLost tells subscribers that a replica without a Storage.Disk has lost durable data; see
// applier.DataLossError. The node must stop.
type DataLost struct {
	Name string // of the group
	Err  error
}

// Deliver carries Raft messages from a peer. If the group does not run here, messages without entries are
// buffered briefly and others are dropped.
type Deliver struct {
	Group    wal.GroupID
	Messages []*raftpb.Message
}

// Describe asks for the state of all groups. It is answered with Described.
type Describe struct {
	ReplyTo kit.Address
	Token   uint64
}

// Described answers Describe. Groups are sorted by id.
type Described struct {
	Token  uint64
	Groups []GroupStatus
	Err    error
}

// Refuse implements kit.Request.
func (m Describe) Refuse(err error) { m.ReplyTo.Tell(Described{Token: m.Token, Err: err}) }

// GroupStatus is the state of one group on this node.
type GroupStatus struct {
	Group       wal.GroupID
	Name        string
	Replica     uint64
	State       State
	Incarnation uint32 // of the unit; grows whenever it is rebuilt
	Awake       bool   // it gets ticks
	Err         error  // why it failed last
	group.StatusView
}

// rebuild says that the backoff of a failed unit is over.
type rebuild struct {
	group       wal.GroupID
	incarnation uint32
}

// restartNetworkChild says that the backoff of a link, or of the server, is over.
type restartNetworkChild struct{ name string }

// checkShutdown makes the host count its remaining leaderships during a controlled shutdown.
type checkShutdown struct{}

// tick is one tick of the clock for all groups that are awake.
type tick struct{}

// Peer is another node that this one talks to.
type Peer struct {
	Node    int32
	Address string // host:port of its peer listener
}

// SetPeers lists the cluster's nodes in addition to the configured ones. NonMembers are configured nodes that
// do not belong to the cluster. Each SetPeers replaces the Peers of the previous one.
type SetPeers struct {
	Peers      []Peer
	NonMembers []int32
}

// Subscribe registers Who for DataLost, server.Bound and the link events link.Up, link.Down, link.Greeted and
// link.Refused. It gets link.Up at once for each link that is up. The subscription ends when Who terminates.
type Subscribe struct {
	Who kit.Address
}

// Resign starts the controlled shutdown of this node's replicas: they transfer their leaderships and stop
// campaigning. The response, Resigned, comes when no transferable leadership is left or Within has passed.
type Resign struct {
	Within  time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m Resign) Refuse(err error) { m.ReplyTo.Tell(Resigned{Token: m.Token, Err: err}) }

// Resigned is the response to Resign. Left is the number of groups with other members that this node still
// leads.
type Resigned struct {
	Token uint64
	Left  int
	Err   error
}

// IsReply implements kit.Reply.
func (Resigned) IsReply() {}
