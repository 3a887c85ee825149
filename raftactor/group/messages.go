package group

import (
	"math"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/internal/countdown"
	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/storage/wal"
)

// Propose asks the leader to replicate Request, which its Preparer turns into a log entry. It is answered
// exactly once with Proposed.
type Propose struct {
	Request any
	ReplyTo kit.Address
	Token   uint64
	// Group, unless it is 0, makes any other group refuse the request with ErrNotLeader. An address has only
	// the name of a group, which a later group may take while a slow caller is still at work.
	Group wal.GroupID
	// Together counts the proposals of one request to several groups, so that the WAL writes them in one frame.
	// It may be nil.
	Together *countdown.Countdown
	// Pins is wal.Entry.Pins for the data of Request.
	Pins int
	// Buffer, unless it is nil, is a reference to that memory, which passes to the group.
	Buffer *bufferpool.Buffer
}

// Confirm is a Propose.Request for a leadership check, as needed for a linearizable read. It is answered,
// without a result, when a quorum has acknowledged a new entry of this leader and all earlier entries are
// applied. Then no other leader has committed entries that this node lacks.
//
// An actor sends Confirm before it responds from memory on behalf of the leader. If its state belongs to one
// term, it sets Term, and gets ErrNotLeader in any other term, since another replica may have led in between.
type Confirm struct{ Term uint64 }

// Proposed answers Propose. Result is the result of Machine.Apply for the proposal, or the answer of the
// Preparer. Err is ErrNotLeader, ErrBusy, ErrStillVoter, ErrLostLeadership, an error of kit, or the
// Preparer's refusal. Only after ErrLostLeadership the outcome is unknown.
type Proposed = applier.Proposed

// Refuse answers a Propose that reached no group: nothing happened.
func (m Propose) Refuse(err error) { m.ReplyTo.Tell(Proposed{Token: m.Token, Err: err}) }

// Call sends a proposal to a group as a kit.Call, whose outcome goes to m.ReplyTo.
func Call(core kit.Address, timeout time.Duration, m Propose) {
	core.Call(m.ReplyTo, timeout, func(replyTo kit.Address) kit.Request {
		m.ReplyTo = replyTo
		return m
	})
}

// LeaderChanged tells Spec.Events what this replica knows about the leadership of its group. Leader is a
// replica id, 0 if none is known. Ready: this replica leads and accepts proposals.
type LeaderChanged struct {
	Group        wal.GroupID
	Leader, Term uint64
	Ready        bool
}

// Step delivers Raft messages from another replica of the same group. The data of their entries belongs to
// the group from then on.
type Step struct {
	Messages []*raftpb.Message
}

// Send asks the links to deliver Raft messages to the replicas in their To fields. They may be lost, and
// must not be delivered out of order. Their entries are shared with the log: read only.
type Send struct {
	Group    wal.GroupID
	Messages []*raftpb.Message
	From     kit.Address // gets Unreachable for messages that this node drops
	Commit   Commit      // for the replicas in CommitTo, in any order with the messages
	CommitTo []uint64
}

// MembersChanged reports the membership and the ISR of a group. The leader sends it to Config.Events whenever
// either changes. All lists are sorted by replica id.
type MembersChanged struct {
	Group            wal.GroupID
	Term             uint64
	Voters, Learners []uint64
	// InSync is the ISR: the leader, and the reachable data replicas that lag the commit index by at most one
	// to two seconds.
	InSync []uint64
	// Changing is set while a membership change is in progress, or could still be forgotten in a power
	// failure. Removed replicas must not be deleted until it is clear.
	Changing bool
	// Epoch is that of the leader's Want. The leader proposes no further step towards an older target.
	Epoch uint64
}

// TellMembers makes a leader repeat MembersChanged for an actor that may have missed the last one: the next
// change may be far away.
type TellMembers struct{}

// RaiseTerm makes a leader whose term is below To step down into that term, so that the next leader has a
// higher one. It has no effect otherwise, and the caller repeats it until the term has risen.
type RaiseTerm struct{ To uint64 }

// CaughtUp tells Spec.Events, once for each start, that this replica has applied everything that was
// committed when it first heard of a leader.
type CaughtUp struct {
	Group wal.GroupID
	Term  uint64
}

// Want sets the target membership of a group and its preferred leader. Every replica receives it whenever the
// target changes, and the leader proposes the steps.
//
// A new replica joins as a learner, and is promoted when it has caught up and the quorum is safe with it (see
// membership_voter_change.go). A replica that is not listed is removed; a leader transfers its leadership
// first. A new replica replaces an old one on the same node at once, since the old one has lost its data.
type Want struct {
	Voters, Learners []uint64
	Preferred        uint64 // the replica that campaigns first; 0: no preference
	// Epoch orders the targets of a group. A replica ignores a Want with an older epoch than its last one.
	Epoch uint64
	// Term, unless it is 0, is the only term in which the leader may change members for this target. A new
	// leader may have an older target than its predecessor had. So the sender names a term only after it has
	// made sure, during that term, that its target is current. Until then it sends NoTerm.
	Term uint64
}

// NoTerm is the Want.Term of a target for which no leader may change members yet.
const NoTerm uint64 = math.MaxUint64

// Transfer asks the leader to transfer its leadership to the voter To, which must be in the ISR, on a node
// that is neither in maintenance nor shutting down. If To is 0, the leader picks such a voter.
// The response is Transferred.
type Transfer struct {
	To      uint64
	ReplyTo kit.Address
	Token   uint64
}

// Transferred answers Transfer: the leadership has moved if Err is nil. Err is ErrNotLeader, ErrNoTransfer,
// or an error of kit.
type Transferred struct {
	Group wal.GroupID
	Token uint64
	Err   error
}

// IsReply implements kit.Reply.
func (Transferred) IsReply() {}

// Refuse implements kit.Request.
func (m Transfer) Refuse(err error) { m.ReplyTo.Tell(Transferred{Token: m.Token, Err: err}) }

// DescribeMembers asks what this replica knows about the members. It is answered with MembersDescribed.
type DescribeMembers struct {
	ReplyTo kit.Address
	Token   uint64
}

// Refuse implements kit.Request.
func (m DescribeMembers) Refuse(err error) {
	m.ReplyTo.Tell(MembersDescribed{Token: m.Token, Err: err})
}

// MembersDescribed answers DescribeMembers. Only a leader knows more of the members than their ids.
type MembersDescribed struct {
	Token        uint64
	Group        wal.GroupID
	Leader, Term uint64
	Leads        bool   // this replica is the leader
	Settled      bool   // it leads, and the target membership is durably in force
	Commit, Last uint64 // indexes
	Members      []Member
	Err          error
}

// IsReply implements kit.Reply.
func (MembersDescribed) IsReply() {}

// Member is the state of a replica as the leader knows it.
type Member struct {
	Replica, Match uint64 // Match is the last index that it is known to have
	Learner        bool
	InSync         bool
	LastContact    time.Time // when it was last known to be reachable; zero if unknown
	CaughtUp       time.Time // when it was last in the ISR; zero if unknown
}

// Unreachable says that a message to a replica was lost.
type Unreachable struct {
	Replica uint64
}

// NodeChanged reports that the link to a node went up or down. If the leader's node went down, the group
// elects a new leader.
type NodeChanged struct {
	Node int32
	Down bool // its link went down; it may be up again by the time this is read
}

// ReplicaLost reports that a replica is offline although its node is reachable. The replica counts as
// unreachable until a message from it arrives. If it was the leader, the group elects a new one.
type ReplicaLost struct {
	Replica uint64
	Term    uint64 // the last term that the replica knew
}

// ReplicaBack reports that an offline replica runs again.
type ReplicaBack struct{ Replica uint64 }

// Offline is the host's report that a replica has failed and does not run again at once.
type Offline struct {
	Group wal.GroupID
	Err   error
	// Transient is false if the replica has passed its restart limit, or if no restart can help.
	Transient bool
}

// HealthChanged reports that CoreConfig.Grade has changed for a node.
type HealthChanged struct{}

// Resign tells a replica that its node is in controlled shutdown; see Core.Resign.
type Resign struct{}

// Tick tells a group that its timer on the Clock is due.
type Tick struct{}

// Awake tells the host that the Clock has begun to run.
type Awake struct{}
