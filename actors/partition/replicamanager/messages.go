package replicamanager

import (
	"time"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/partition"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/wal"
)

// AwaitLeaders asks for one LeadersReady as soon as every partition of the topics has a ready leader. The
// caller enforces its own deadline. A topic that is deleted meanwhile no longer counts. The manager waits
// for a topic that it does not know, unless its image has already allocated the group Last, which means
// that the topic was created and deleted.
type AwaitLeaders struct {
	Topics  []image.TopicID
	Last    wal.GroupID // the newest group of these topics, or a newer one
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request. It sends LeadersReady at once, and the caller reports the leaders it
// finds.
func (a AwaitLeaders) Refuse(error) { a.ReplyTo.Tell(LeadersReady{Token: a.Token}) }

// LeadersReady answers AwaitLeaders.
type LeadersReady struct {
	Token uint64
}

// TransferLeadership asks to transfer the leadership of a Raft group to a voter, whichever node leads the
// group now. It is answered with group.Transferred.
type TransferLeadership struct {
	Group   wal.GroupID
	To      uint64 // Raft id of the new leader
	Timeout time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (h TransferLeadership) Refuse(err error) {
	h.ReplyTo.Tell(group.Transferred{Group: h.Group, Token: h.Token, Err: err})
}

// ForceRemove force-removes a dead broker from its partitions, by unclean recovery where necessary. The
// manager collects the replica states of every Raft group that has a replica or witness on the broker.
// Groups that still have a quorum need no help. A partition without a quorum gets a new group at once if no
// acknowledged record is lost. Otherwise it waits until the broker has been unreachable for Silence, and
// then continues with the remaining data. A broker that is reachable keeps its replicas.
//
// The request is answered with ForceRemoved, and can be repeated until the broker has no replicas.
type ForceRemove struct {
	Broker  int32
	Silence time.Duration
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (f ForceRemove) Refuse(err error) { f.ReplyTo.Tell(ForceRemoved{Token: f.Token, Err: err}) }

// ForceRemoved answers ForceRemove.
type ForceRemoved struct {
	Token     uint64
	Silent    time.Duration     // how long the broker has been unreachable; 0 if reachable
	Refounded []image.Refounded // partitions that this request gave a new Raft group
	Waiting   []BlockedPartition
	Err       error // the last error from the controller
}

// IsReply implements kit.Reply.
func (ForceRemoved) IsReply() {}

// BlockedPartition is a partition that cannot recover until the brokers in For have responded.
type BlockedPartition struct {
	Topic     string
	Partition int32
	For       []int32
}

// Reconfigure says that Options.Configure may have other results, although the image has not changed.
type Reconfigure struct{}

// sweep is the manager's own tick for retention.
type sweep struct{}

// sweepFolders is the manager's own tick for directories that should be gone.
type sweepFolders struct{}

// rebuild is the timer message that restarts a failed child after its backoff.
type rebuild struct{ local *hosted }

// announce is the timer message that sends the batched leadership changes to the other nodes.
type announce struct{}

// refreshLeaders is the timer message that requests full syncs if partitions are still leaderless.
type refreshLeaders struct{}

// balance is the tick for preferred leader election.
type balance struct{}

// complete is the timer message that retries reporting a completed reassignment.
type complete struct{ group wal.GroupID }

// checkQuorumLoss is the timer message that starts a quorum-loss check of the leaderless partitions.
type checkQuorumLoss struct{}

// stateDeadline is the timer message that ends a stateQuery whose replicas have not all responded.
type stateDeadline struct{ number uint64 }

// Moved tells Options.Moved that a partition is led by another node, in another epoch, or is ready now.
type Moved struct {
	Topic      string
	Partition  int32
	Leadership *partition.Leadership
	// Changed is set if the leader is ready and replaces one on another node. It is not set for the first
	// leader that this node learns of, after the creation of the partition or after its own start.
	Changed bool
}

// One of these bits in the token of a request says which part has sent it. The lower bits are a group id or a
// counter. No two parts may share a bit, since the token also names the timer that waits for the reply.
const (
	recoveryToken = 1 << (63 - iota) // a quorum-loss check, to the controller or to another node
	witnessToken                     // controller.AssignWitnesses
	barrierToken                     // a read barrier
	moveToken                        // a move between shards, to a WAL
	confirmToken                     // group.Confirm
)
