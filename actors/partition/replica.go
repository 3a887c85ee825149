package partition

import (
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/metadata/image"
	"github.com/chronik-go/chronik/actors/metadata/image/kafkaconfig"
	"github.com/chronik-go/chronik/internal/watchlist"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/raftactor/group"
	"github.com/chronik-go/chronik/storage/partitionlog"
	"github.com/chronik-go/chronik/storage/shard"
	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// Replica is the handle of one partition replica: its identity, its actors' addresses, and a current view
// of its committed records. Any goroutine may use it; only the replica's actor and its state machine change
// it.
type Replica struct {
	Topic      string
	TopicID    image.TopicID
	Partition  int32
	Group      wal.GroupID
	ID         uint64        // Raft's id of this replica
	Voters     []uint64      // initial voters of a new group; nil to join an existing one
	Preferred  uint64        // replica that should lead a new group first; 0: any
	FirstTerm  uint64        // the term in which a new group starts
	BaseTerm   uint64        // 0 unless the topic was created as a copy; see leader_epochs.go
	Former     []wal.GroupID // groups replaced by unclean recovery, the newest first
	Reopens    bool          // a replica of a former group has had the log open in this process
	Replicated bool          // the partition had other replicas when this handle was made
	Dir        string        // directory of the log
	Core       kit.Address   // the Raft group, which receives group.Propose
	Waiters    kit.Address   // the replica's actor, which receives Wait and Unwait

	skipsAfter func(term uint64) int // see SkipFormer
	truncation truncationState

	shard          *shard.Shard // see ShardOf
	log            atomic.Pointer[partitionlog.Log]
	leadership     atomic.Pointer[Leadership]
	members        atomic.Pointer[group.MembersChanged]
	want           atomic.Pointer[group.Want]
	config         atomic.Pointer[Config]
	status         atomic.Pointer[group.Status]
	unapplied      atomic.Int64 // see maxUnapplied
	missed         atomic.Int64 // see maxMissedCheckpoints
	stopped        atomic.Bool  // the host has confirmed that it has stopped it
	holding        atomic.Bool  // see HoldCheckpoints
	watched        atomic.Bool
	readFor        atomic.Int32 // see readerAppends
	offline        atomic.Bool
	refused        atomic.Bool            // a snapshot found the disk full since the last retention check
	retentionWaits atomic.Bool            // see RetentionWaits
	expired        atomic.Pointer[expiry] // see CheckFollowerRetention

	changes      watchlist.Source // see ChangesOf
	proposed     proposedEnds
	transactions transactions
	shares       atomic.Pointer[shareProgress] // nil without share groups
	shareStatus  atomic.Pointer[sync.Map]      // from a group to its *ShareStatusCell; nil before the first
	copyState    atomic.Pointer[CopyState]     // see CopyStateOf

	traffic  atomic.Pointer[Traffic] // the node's counters; nil until the replica is in the table
	counts   atomic.Pointer[counts]  // this replica's counters; nil before its first record
	usage    usage
	appended atomic.Int64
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

// Succeeds reports whether r adopts the log of other, an earlier replica of the partition on this node. It
// does if r is an initial voter of a group that has replaced other's group in an unclean recovery.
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

// Observe returns a view and the leadership that held when it was the newest. So the view of a ready leader
// has all records of earlier terms.
func (r *Replica) Observe() (*partitionlog.View, *Leadership) {
	for {
		leadership := r.Leadership()
		if view := r.View(); r.Leadership() == leadership {
			return view, leadership
		}
	}
}

// LogEnd returns the offset after the last record that this replica has proposed as the leader, or the end of
// its view if that is later. A follower may apply a committed record before the leader does, so the position
// of a consumer can be valid up to here, beyond the leader's view.
func (r *Replica) LogEnd(view *partitionlog.View) protocol.Offset {
	return max(view.End(), protocol.Offset(r.proposed.all.Load()))
}

// Log returns the log, nil until it has been opened. Only the machine may change it; anybody may compact it,
// and confirm its remote segments.
func (r *Replica) Log() *partitionlog.Log { return r.log.Load() }

// Leadership returns the leader, as this replica knows it.
func (r *Replica) Leadership() *Leadership { return r.leadership.Load() }

// InSync returns the size of the ISR, or 0 if this replica is not the ready leader. The leader counts
// itself. A follower counts once the leader has measured its progress, never just because it is assigned.
func (r *Replica) InSync() int {
	leadership := r.Leadership()
	if !leadership.Ready {
		return 0
	}
	return max(1, len(leadership.InSync))
}

// MinInSync returns the ISR size that an append with acks=all requires: min.insync.replicas, or the number
// of assigned replicas if that is smaller. A default that has only grown with the cluster applies once three
// replicas vote, so that it blocks neither a smaller partition nor one whose new replicas are catching up.
func (r *Replica) MinInSync() int {
	assigned := len(group.WithoutWitnesses(r.Voters))
	if want := r.Want(); want != nil && len(want.Voters) > 0 {
		assigned = len(group.WithoutWitnesses(want.Voters))
	}
	if assigned == 0 { // not known yet
		return r.Config().MinInsyncReplicas
	}
	if r.Config().MinInsyncGrown {
		voting := assigned
		if members := r.Members(); members != nil && r.Leadership().Ready {
			voting = min(voting, len(group.WithoutWitnesses(members.Voters)))
		}
		if voting < kafkaconfig.FullReplication {
			return 1
		}
	}
	return min(r.Config().MinInsyncReplicas, assigned)
}

// Majority returns how many replicas are certain to store a committed record. That is the size of the
// quorum minus the witnesses, which vote but store no records.
func (r *Replica) Majority() int {
	voters := r.Voters
	if members := r.Members(); members != nil {
		voters = members.Voters
	}
	return len(voters)/2 + 1 - (len(voters) - len(group.WithoutWitnesses(voters)))
}

// Members returns the membership that this replica last reported as leader, or nil if it has never led. The
// membership is current if its term equals the epoch of the Leadership.
func (r *Replica) Members() *group.MembersChanged { return r.members.Load() }

// Want returns the target membership that was last sent to the Raft group, or nil.
func (r *Replica) Want() *group.Want { return r.want.Load() }

// Offline reports whether the replica has failed and has not caught up again.
func (r *Replica) Offline() bool { return r.offline.Load() }

// Config returns the effective topic configuration.
func (r *Replica) Config() *Config { return r.config.Load() }

// Reconfigure publishes a new configuration; the log follows with its next append, or before its compaction.
func (r *Replica) Reconfigure(config *Config) {
	r.config.Store(config)
	r.changes.Changed()
}

// publishLog is called by the machine once its log is open.
func (r *Replica) publishLog(log *partitionlog.Log) {
	log.HoldCompaction(func() protocol.Offset { return min(r.Hold().Stable, r.FirstUnfinishedJob()) })
	r.log.Store(log)
	r.changes.Changed()
}

// Changes returns the source that reports each change of a replica's log, leadership or config, before the
// change is acknowledged.
func (r *Replica) Changes() *watchlist.Source { return &r.changes }

// clearLeadership is called by a state machine that was rebuilt from its last checkpoint, and is about to
// publish a shorter log than readers have seen. Its group has reported the loss of leadership, and will
// report when it leads again and has applied everything. But the replica's actor may not have processed
// that report yet, or may have missed it in a restart. Meanwhile a consumer beyond the shorter log would
// get OFFSET_OUT_OF_RANGE and reset its position.
//
// A reader that gets the shorter view from Observe sees no leader.
func (r *Replica) clearLeadership() {
	before := r.leadership.Load()
	for before.Ready && !r.leadership.CompareAndSwap(before, &Leadership{Node: NoLeader, Epoch: before.Epoch}) {
		before = r.leadership.Load()
	}
	r.changes.Changed()
}

// removeLog removes the files of the log. Its owner, the applier, has ended; readers that still send from a
// segment finish undisturbed.
func (r *Replica) removeLog(fs vfs.FS) error {
	if log := r.log.Load(); log != nil {
		return log.Delete()
	}
	return partitionlog.Remove(fs, r.Dir, r.TopicID)
}

// GroupLacksTarget reports whether the Raft group has another target membership than the replica, as it may
// after a restart.
func (r *Replica) GroupLacksTarget() bool {
	want, status := r.Want(), r.status.Load()
	return want != nil && status != nil && status.Lacks(*want)
}

// readerAppends is for how many appends a follower counts as having readers after one was seen. A reader that
// is busy with its records does not wait at the replica.
const readerAppends = 100

// NoteReader says that somebody reads the newest records, so that a follower asks for prompt commits.
func (r *Replica) NoteReader() {
	if r.readFor.Load() != readerAppends {
		r.readFor.Store(readerAppends)
	}
}

// hasReaders is called for each append that a follower acknowledges.
func (r *Replica) hasReaders() bool { return r.readFor.Load() > 0 && r.readFor.Add(-1) >= 0 }

// wake tells the replica's actor that the high watermark moved, if anybody waits.
//
// No wake-up is lost: the machine publishes the view and then reads watched; the actor sets watched and
// then reads the view. Whichever comes second sees the other's write.
func (r *Replica) wake() {
	if r.changes.Changed(); r.watched.Load() {
		r.Waiters.Tell(advanced{})
	}
}
