package group

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"github.com/chronik-go/chronik/raftactor/applier"
	"github.com/chronik-go/chronik/raftactor/group/internal/logtail"
	"github.com/chronik-go/chronik/raftactor/health"
	"github.com/chronik-go/chronik/storage/wal"
)

// CoreConfig has the settings of a core.
type CoreConfig struct {
	Group   wal.GroupID
	Replica uint64
	// Incarnation distinguishes responses to this core from responses to its predecessors; see token. It is
	// not 0.
	Incarnation uint32
	Log         raft.Logger
	// NodeOf returns the node that hosts a replica, and Alive reports whether that node is reachable. By
	// default each replica has its own node, and all nodes are reachable.
	NodeOf func(replica uint64) int32
	Alive  func(node int32) bool
	// Leaving reports whether a node is in controlled shutdown, so that its replicas must not become leaders.
	// It may be nil.
	Leaving func(node int32) bool
	// InMaintenance reports whether a node is in maintenance, so that leadership is transferred to it only as
	// a last resort. It may be nil.
	InMaintenance func(node int32) bool
	// Grade returns the health of a node; see health.go. It may be nil.
	Grade func(node int32) health.Grade
	// OnProbation reports whether a replica is damaged or has failed recently. It then campaigns after all
	// others, and leadership is transferred to it only as a last resort. It may be nil.
	OnProbation func(group wal.GroupID, replica uint64) bool
	// NeedsRepair reports whether a replica is damaged or offline. It may be nil.
	NeedsRepair func(group wal.GroupID, replica uint64) bool
	// Successors spreads the leadership transfers of the node's groups. It may be nil.
	Successors *RoundRobin
	// Want is the target membership, if it is known at the start.
	Want *Want
	// Prompt sends each new commit index to the followers at once, even under load; see commitNotifier.
	Prompt bool
	// Tails bounds the entries that all groups of the node keep in memory for lagging peers. If it is nil,
	// only the limits per group apply.
	Tails *TailBudget
	// Refuses keeps a follower from filling its disk; see lowDisk. It may be nil.
	Refuses Refuses
	// Unreadable says that the machine is an applier.UnreadableError.Substitute, so the replica never leads.
	Unreadable bool
	// Skip may be nil, and then the entry is empty. ReportSkip may be nil too.
	Skip       Skip
	ReportSkip ReportSkip
	// DefersLoss says that the group never skips by itself, because a new group can replace it.
	DefersLoss bool
}

// Core is one replica of a Raft group as a pure state machine: calls go in, Effects come out. It does no I/O,
// has no clock, starts no goroutine, and is not safe for concurrent use.
//
//	in                        out
//	Campaign                  a vote to the WAL, vote requests to peers
//	Propose                   appends to the WAL and to peers, rejections
//	Step (from a peer)        appends, messages to peers, the start of a snapshot transfer
//	NodeChanged (by links)    vote requests, leader changes, ISR changes
//	Want                      membership changes
//	Installed (by catchup)    a checkpoint that replaces the log
//	Appended (from the WAL)   what was waiting for the fsync: votes, acknowledgements, entries to apply
//	Applied (by the applier)  room for more proposals, readiness of a new leader
//	StepCommit (from a peer)  entries to apply
//	Advance (the time)        heartbeats if something is overdue, old entries leave the tail
//	Tick                      heartbeats, elections
//
// After any number of calls, Effects runs raft until it has no more output and returns what is to be done.
// Raft communicates with storage by messages (raft.Config.AsyncStorageWrites), so several appends and applies
// may be in progress.
//
// Role, as far as proposals are concerned:
//
//	state      leading  preparer  proposals      left when
//	follower   no       nil       ErrNotLeader   raft becomes leader → elected
//	elected    yes      nil       ErrNotLeader   first entry of the term is applied → ready; or role lost
//	ready      yes      set       prepared       role or term lost → follower
type Core struct {
	group       wal.GroupID
	replica     uint64
	incarnation uint32
	unreadable  bool
	damage      func(group wal.GroupID, replica uint64) bool

	node *raft.RawNode
	tail logtail.Tail
	ages ages

	// out collects new effects, while given is being carried out by the caller. Both come from effectsPool
	// and are nil when unused.
	out, given *Effects

	// The role according to raft's latest Ready. dirty is set when raft may have another Ready.
	leader  uint64
	term    uint64
	leading bool
	dirty   bool

	// The members of the group, and the nodes that hold them.
	members          Membership
	nodeOf           func(replica uint64) int32
	alive            func(node int32) bool
	leaving          func(node int32) bool
	inMaintenance    func(node int32) bool
	probation        func(group wal.GroupID, replica uint64) bool
	successors       *RoundRobin
	health           memberHealth
	election         election
	abstention       *abstention
	skip             Skip
	defersLoss       bool
	skipped          bool // until the actor has logged it
	reportSkip       ReportSkip
	want             wanted
	isr              isr
	commitNotifier   commitNotifier
	transfer         transfer
	snapshotTransfer snapshotTransfer
	caughtUp         caughtUp
	lowDisk          lowDisk
	offlineReplicas  offlineReplicas
	witnesses        *witnessReplication // nil unless this replica leads a group with witnesses
	silence          int                 // ticks since a witness has heard from its leader

	// The log. applied <= handed <= last. Entries up to handed have been given to the applier.
	last, handed, applied uint64
	hard, written         wal.HardState // as raft has it, and as the WAL has been told
	sequence              uint64        // of the newest append
	appends               queue[pendingAppend]
	applies               queue[pendingApply]

	// Proposals. waiters are those not handed over, ordered by index; all belong to the present term.
	preparer        applier.Preparer
	leadSent        uint64    // the term that the machine has been asked to lead
	offered         []Propose // proposals that are not prepared yet
	prepared        queue[prepared]
	preparedBytes   int64
	pinsMuch        bool      // see Propose.PinsMuch; of any entry after handed
	entriesPrepared int       // of prepared, those that become entries
	sums            []wal.Sum // of the current proposals, see stepProposal
	waiters         queue[applier.Waiter]
	minISRWaiters   []minISRWaiter // usually nil
	pending         load
	blocked         queue[blockedProposal] // proposals under backpressure

	announced LeaderChanged

	// Time, in ticks of the Clock; see quiescence.go.
	now       uint64
	activeAt  uint64 // when entries were last committed, applied or acknowledged
	wait      wait
	awake     bool
	idleTicks int // ticks since the last call of wake
}

// pendingAppend is a WAL append that is not durable yet. responses are the messages that raft receives or
// sends once this append and all earlier ones are durable.
type pendingAppend struct {
	token     uint64
	entries   []*raftpb.Entry
	installed *Installed // a snapshot that replaces all earlier entries, or nil
	responses []*raftpb.Message
}

// pendingApply is a range of entries that the applier has received and not confirmed.
type pendingApply struct {
	index    uint64
	last     uint64 // term of the last entry
	response *raftpb.Message
	term     uint64 // of this replica at the time
	own      load   // proposals of that term among the entries
	isSilent bool
}

// load is a number of proposals and their bytes.
type load struct {
	count int
	bytes int64
}

// NewCore starts raft from the durable state of a group. It returns a *StateError if that state is
// inconsistent.
func NewCore(config CoreConfig, state wal.State) (*Core, error) {
	t, hard, err := recovered(state)
	if err != nil {
		return nil, err
	}
	c := &Core{
		group: config.Group, replica: config.Replica, incarnation: config.Incarnation, tail: t,
		term: hard.Term, members: membershipOf(state.Checkpoint.Index, t.InitialConf()), last: t.Last(),
		nodeOf: config.NodeOf, alive: config.Alive,
		leaving: config.Leaving, inMaintenance: config.InMaintenance, successors: config.Successors,
		handed: state.Checkpoint.Index, applied: state.Checkpoint.Index, hard: hard, written: state.Hard,
		commitNotifier: commitNotifier{prompt: config.Prompt}, dirty: true, ages: ages{local: t.Last()},
	}
	c.complete(config)
	c.resumeAbstention(state)
	c.node, err = raft.NewRawNode(&raft.Config{
		ID: config.Replica, Storage: &c.tail, Applied: c.applied, Logger: config.Log,
		ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, PreVote: true, CheckQuorum: true,
		AsyncStorageWrites: true, StepDownOnRemoval: true, DisableProposalForwarding: true,
		MaxSizePerMsg: maxMessageBytes, MaxCommittedSizePerReady: maxApplyingBytes, MaxInflightMsgs: maxInflight,
	})
	if err != nil {
		return nil, fmt.Errorf("start raft group %d: %w", config.Group, err)
	}
	c.tail.Started()
	return c, nil
}

// complete fills in the defaults.
func (c *Core) complete(config CoreConfig) {
	if c.nodeOf == nil {
		c.nodeOf = func(replica uint64) int32 { return int32(replica) }
	}
	if c.alive == nil {
		c.alive = func(int32) bool { return true }
	}
	if c.leaving == nil {
		c.leaving = func(int32) bool { return false }
	}
	if config.Want != nil {
		c.want.Want, c.want.open = *config.Want, true
	}
	c.health.grade = config.Grade
	c.health.ignored = c.stalledMembers()
	c.probation, c.damage = config.OnProbation, config.NeedsRepair
	c.unreadable, c.skip, c.defersLoss = config.Unreadable, config.Skip, config.DefersLoss
	c.lowDisk.refuses, c.reportSkip = config.Refuses, config.ReportSkip
	c.tail.SetBudget(config.Tails)
	c.tail.SnapshotFunc = c.snapshot
	_, c.election.lastTerm = c.tail.End()
	c.caughtUp.appliedTerm = c.tail.PrevTerm()
}

// Campaign makes the replica a candidate now, without waiting for the election timeout.
func (c *Core) Campaign() {
	if c.neverLeads() {
		return
	}
	c.dirty = true
	c.ignore(c.node.Campaign())
}

// Tick advances raft's clock. It is called once for each tick in which the core is Awake.
func (c *Core) Tick() {
	c.dirty = true
	c.idleTicks++
	c.tickWait()
	if c.tickHoles(); c.neverLeads() {
		c.tickWitness()
		return
	}
	c.dirty = true
	c.node.Tick()
	c.tickWitnessReplication()
	c.tickElection()
	c.tickBlocked()
	c.tickTransfer()
	c.tickHealth()
	c.tickMembers()
	c.tickSnapshotTransfer()
	c.tickLowDisk()
}

// Step processes a message from a peer. Messages that no healthy peer sends to this replica are dropped,
// which is safe because the network may drop any message.
func (c *Core) Step(m *raftpb.Message) {
	if m.GetTo() != c.replica || m.GetFrom() == c.replica || !fromPeer(m.GetType()) ||
		c.ignores(m) || !c.offlineReplicas.accept(m) {
		return
	}
	if c.isRewritten() {
		return
	}
	if m.GetType() == raftpb.MsgPreVote {
		c.maybeOffer(m)
	}
	if c.abstainsFrom(m) {
		return
	}
	if c.wakes(m) {
		c.wake()
	}
	if m.GetTerm() >= c.term {
		c.noteSender(m)
	}
	if m.GetType() == raftpb.MsgApp {
		if m = c.limitAppend(m); m == nil {
			return
		}
	}
	c.dirty = true
	c.noteShortLog(m)
	if m.GetType() == raftpb.MsgApp && c.isWitness() { // The leader should have sent no data.
		m.Entries = withoutData(m.GetEntries())
	}
	switch m.GetType() {
	case raftpb.MsgTimeoutNow:
		c.stepTimeoutNow(m)
	case msgOffer:
		c.takeOffer(logEnd{m.GetLogTerm(), m.GetIndex()}, m.GetEntries())
	case raftpb.MsgSnap:
		c.stepSnapshot(m)
	case raftpb.MsgSnapStatus:
		c.node.ReportSnapshot(m.GetFrom(), raft.SnapshotFailure)
	case raftpb.MsgPreVote, raftpb.MsgVote:
		c.stepVote(m)
	default:
		c.stepRaft(m)
		c.noteVoteRejection(m)
		c.learnCommitted(m)
		c.noteCommit(m)
		c.noteAcknowledgement(m)
	}
}

// noteSender records what a message of the present or a later term shows about its sender.
func (c *Core) noteSender(m *raftpb.Message) {
	switch {
	case fromLeader(m.GetType()):
		c.heardLeader()
		c.followAge(m)
	case c.leading:
		if m.GetType() == raftpb.MsgHeartbeatResp && m.GetVote()&flagAwaitsAppend != 0 {
			c.probe(m.GetFrom())
		}
		c.commitNotifier.noteResponse(m)
		c.noteActivity()
	}
}

// Unreachable reports to raft that a message to a replica was dropped, so that a leader probes that
// follower's log again.
func (c *Core) Unreachable(replica uint64) {
	c.dirty = true
	if c.leading && c.reachable(replica) {
		c.wake()
	}
	c.probe(replica)
}

// probe makes a leader find out how much of its log a follower has.
func (c *Core) probe(replica uint64) {
	c.node.ReportUnreachable(replica)
	c.commitNotifier.probe(replica)
}

// stepRaft passes a message to raft. The next drainReady processes raft's output.
func (c *Core) stepRaft(m *raftpb.Message) {
	c.dirty = true
	c.ignore(c.node.Step(m))
}

// ignore drops raft's error for a message. Raft reports messages that it could not use (a vote when it is not
// promotable, a response of a former member), and treats them as lost.
func (c *Core) ignore(error) {}

// fromPeer reports whether a peer may send messages of type t. Proposals and leadership transfer requests are
// local calls and are not forwarded. MsgSnapStatus is a local message in etcd raft, but here a follower sends
// it to the leader when its snapshot transfer has failed.
func fromPeer(t raftpb.MessageType) bool {
	switch t {
	case raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote,
		raftpb.MsgPreVoteResp, raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgSnap,
		raftpb.MsgSnapStatus, raftpb.MsgTimeoutNow, msgOffer:
		return true
	}
	return false
}
