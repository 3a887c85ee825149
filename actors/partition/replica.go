package partition

import (
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
	"github.com/chronik-go/chronik/storage/walactor"
)

// Replica is the handle of one partition replica: its identity, the addresses for messages, and an always
// current view of its readable records. Any goroutine may use it; only the replica's actor and its machine
// change it.
type Replica struct {
	Topic     string
	TopicID   image.TopicID
	Partition int32
	Group     wal.GroupID
	ID        uint64        // Raft's id of this replica
	Voters    []uint64      // replicas that a new group begins with; nil joins one that exists
	Preferred uint64        // replica that should lead a new group first; 0: any
	FirstTerm uint64        // that a new group begins in
	Former    []wal.GroupID // groups whose place this one takes, the newest first
	Reopens   bool          // a replica of a former group has had the log open in this process
	Dir       string        // directory of the log
	Core      kit.Address   // of the Raft group: takes group.Propose
	Waiters   kit.Address   // of the replica's actor: takes Wait and Unwait

	log        atomic.Pointer[partitionlog.Log]
	placer     atomic.Pointer[partitionlog.Placer]
	leadership atomic.Pointer[Leadership]
	members    atomic.Pointer[group.MembersChanged]
	want       atomic.Pointer[group.Want]
	config     atomic.Pointer[Config]
	watched    atomic.Bool
	offline    atomic.Bool

	transactions transactions

	traffic atomic.Pointer[Traffic] // of all replicas here; nil until the replica is in the table
	counts  atomic.Pointer[counts]  // where this one counts, see Traffic; nil before its first record
}

// NewReplica returns the handle of a replica whose log is not open yet. The caller sets the other fields
// before it shares the handle.
func NewReplica(topic string, id image.TopicID, partition int32, group wal.GroupID, config *Config) *Replica {
	r := &Replica{Topic: topic, TopicID: id, Partition: partition, Group: group}
	r.leadership.Store(unknownLeadership)
	r.config.Store(config)
	return r
}

// Name returns "<topic>-<index>", the name of its directory and of its Raft group.
func (r *Replica) Name() string { return r.Topic + "-" + strconv.Itoa(int(r.Partition)) }

// Succeeds tells whether the replica takes over the log of another one of the same partition on this node: it
// founds the group that takes the place of the other one's.
func (r *Replica) Succeeds(other *Replica) bool {
	return len(r.Voters) > 0 && slices.Contains(r.Former, other.Group)
}

// View returns the newest immutable view of the log, nil until the log has been opened.
func (r *Replica) View() *partitionlog.View {
	log := r.log.Load()
	if log == nil {
		return nil
	}
	return log.View()
}

// Log returns the log, nil until it has been opened. Only the machine may change it; anybody may compact it,
// and confirm its remote segments.
func (r *Replica) Log() *partitionlog.Log { return r.log.Load() }

// Leadership returns the leader, as this replica knows it.
func (r *Replica) Leadership() *Leadership { return r.leadership.Load() }

// InSync returns how many replicas are known to have everything that is committed, 0 where this node does not
// lead. The leader counts itself; a follower counts once its progress has been measured, never because it is
// configured.
func (r *Replica) InSync() int {
	leadership := r.Leadership()
	if !leadership.Ready {
		return 0
	}
	return max(1, len(leadership.InSync))
}

// MinInSync returns how many replicas have to be in sync for an append with acks=all: min.insync.replicas, or
// the number of assigned replicas if that is smaller.
func (r *Replica) MinInSync() int {
	assigned := len(group.WithoutWitnesses(r.Voters))
	if want := r.Want(); want != nil && len(want.Voters) > 0 {
		assigned = len(group.WithoutWitnesses(want.Voters))
	}
	if assigned == 0 { // not known yet
		return r.Config().MinInsyncReplicas
	}
	return min(r.Config().MinInsyncReplicas, assigned)
}

// Majority returns how many replicas certainly have an append when it is committed. A witness may have been
// among the voters, and has no copy.
func (r *Replica) Majority() int {
	voters := r.Voters
	if members := r.Members(); members != nil {
		voters = members.Voters
	}
	return len(voters)/2 + 1 - (len(voters) - len(group.WithoutWitnesses(voters)))
}

// Members returns what this replica last knew of the members of its group while it led, nil if it never did.
// It is current if its term is the epoch of the Leadership.
func (r *Replica) Members() *group.MembersChanged { return r.members.Load() }

// Want returns the intended members that the group got last, nil if there were none.
func (r *Replica) Want() *group.Want { return r.want.Load() }

// Offline tells that the replica was given up until the node is started again.
func (r *Replica) Offline() bool { return r.offline.Load() }

// Config returns the effective topic configuration.
func (r *Replica) Config() *Config { return r.config.Load() }

// Reconfigure publishes a new configuration; the log follows with its next append, or before its compaction.
func (r *Replica) Reconfigure(config *Config) { r.config.Store(config) }

// publishLog is called by the machine once its log is open.
func (r *Replica) publishLog(log *partitionlog.Log) { r.log.Store(log) }

var _ walactor.Beginner = (*partitionlog.Placer)(nil)

// startPlacer begins to follow the write-ahead log, for the log that is opened next.
func (r *Replica) startPlacer(loaded []wal.Entry) walactor.Placer {
	placer := partitionlog.NewPlacer(loaded, isShares)
	r.placer.Store(placer)
	return placer
}

// unlead is called by a machine that was rebuilt from its last checkpoint and is about to show a shorter log
// than readers have seen. Its group has reported that it does not lead, and will report when it leads again
// and everything has been applied. But the replica's actor may be late, or may have been rebuilt itself and
// have missed that. Meanwhile a reader that was further would be told that its offset does not exist, and
// start over.
//
// Readers get the view first and the leadership after that, so a reader that finds the shorter view finds no
// leader.
func (r *Replica) unlead() {
	before := r.leadership.Load()
	for before.Ready && !r.leadership.CompareAndSwap(before, &Leadership{Node: NoLeader, Epoch: before.Epoch}) {
		before = r.leadership.Load()
	}
}

// removeLog removes the files of the log. Its owner, the applier, has ended; readers that still send from a
// segment finish undisturbed.
func (r *Replica) removeLog(fs vfs.FS) error {
	if log := r.log.Load(); log != nil {
		return log.Delete()
	}
	return partitionlog.Remove(fs, r.Dir, r.TopicID)
}

// wake tells the replica's actor that the high watermark moved, if anybody waits.
//
// No wake-up is lost: the machine publishes the view and then reads watched; the actor sets watched and
// then reads the view. Whichever comes second sees the other's write.
func (r *Replica) wake() {
	if r.watched.Load() {
		r.Waiters.Tell(advanced{})
	}
}
