package group

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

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
	// HasReaders reports whether a follower has readers, which wait for its commits. It may be nil.
	HasReaders func() bool
	// Tails bounds the entries that all groups of the node keep in memory for lagging peers. If it is nil,
	// only the limits per group apply.
	Tails *TailBudget
	// Refuses keeps a follower from filling its disk; see lowDisk. It may be nil.
	Refuses Refuses
	// IsTransient reports whether the machine keeps no reference to the data of an entry once it has applied
	// it, so that its memory can be recycled. It may be nil.
	IsTransient func(data []byte) bool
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
// The state belongs to the parts. Core calls them in order, and is the only one that processes raft's Ready,
// since that can change every part. So a step that needs the present role in its middle is a method of Core.
//
// Role, as far as proposals are concerned:
//
//	state      leading  preparer  proposals      left when
//	follower   no       nil       ErrNotLeader   raft becomes leader → elected
//	elected    yes      nil       ErrNotLeader   first entry of the term is applied → ready; or role lost
//	ready      yes      set       prepared       role or term lost → follower
type Core struct {
	group     wal.GroupID
	replica   uint64
	now       uint64 // in ticks of the Clock
	announced LeaderChanged

	// The parts. Each holds only parts above it, and none holds the Core.
	out              outbox
	raft             raftNode
	log              replicaLog
	members          members
	caughtUp         caughtUp
	lowDisk          lowDisk
	election         election
	abstention       abstention
	quiescence       quiescence
	proposals        proposals
	snapshotTransfer snapshotTransfer
	retention        retention
	buffers          buffers
	commitNotifier   commitNotifier
	witnesses        witnessReplication
	isr              isr
	transfer         transfer
	reconfiguration  reconfiguration
}

// NewCore starts raft from the durable state of a group. It returns a *StateError if that state is
// inconsistent.
func NewCore(config CoreConfig, state wal.State) (*Core, error) {
	t, hard, err := recovered(state)
	if err != nil {
		return nil, err
	}
	c := &Core{
		group: config.Group, replica: config.Replica,
		raft: raftNode{replica: config.Replica, unreadable: config.Unreadable, term: hard.Term, dirty: true},
		log: replicaLog{
			group: config.Group, incarnation: config.Incarnation, tail: t, hard: hard, written: state.Hard,
			handed: state.Checkpoint.Index, applied: state.Checkpoint.Index, appliedTerm: t.PrevTerm(),
		},
		members: newMembers(config, membershipOf(state.Checkpoint.Index, t.InitialConf())),
		lowDisk: lowDisk{refuses: config.Refuses},
	}
	c.log.last, c.log.lastTerm = t.End()
	c.connectParts(config)
	c.abstention.resume(state)
	c.raft.RawNode, err = raft.NewRawNode(&raft.Config{
		ID: config.Replica, Storage: &c.log.tail, Applied: c.log.applied, Logger: config.Log,
		ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, PreVote: true, CheckQuorum: true,
		AsyncStorageWrites: true, StepDownOnRemoval: true, DisableProposalForwarding: true,
		MaxSizePerMsg: maxMessageBytes, MaxCommittedSizePerReady: maxApplyingBytes, MaxInflightMsgs: maxInflight,
	})
	if err != nil {
		return nil, fmt.Errorf("start raft group %d: %w", config.Group, err)
	}
	c.log.tail.Started()
	return c, nil
}

// connectParts gives each part the lower ones that it needs.
func (c *Core) connectParts(config CoreConfig) {
	node, log, members, out := &c.raft, &c.log, &c.members, &c.out
	c.election = election{raft: node, log: log, members: members, out: out}
	c.abstention = abstention{
		raft: node, log: log, members: members, out: out,
		skip: config.Skip, reportSkip: config.ReportSkip, defersLoss: config.DefersLoss,
	}
	c.quiescence = quiescence{raft: node, log: log, members: members, out: out}
	c.proposals = proposals{raft: node, log: log, members: members, out: out}
	c.snapshotTransfer = snapshotTransfer{raft: node, log: log, members: members}
	c.retention = retention{raft: node, log: log, members: members, pinning: log.last}
	c.buffers = buffers{raft: node, log: log, isTransient: config.IsTransient}
	c.commitNotifier = commitNotifier{
		raft: node, log: log, members: members, retention: &c.retention, out: out, prompt: config.Prompt,
		hasReaders: config.HasReaders,
	}
	c.witnesses = witnessReplication{raft: node, log: log, members: members, retention: &c.retention, out: out}
	c.isr = isr{raft: node, log: log, members: members, witnesses: &c.witnesses, out: out}
	c.transfer = transfer{raft: node, members: members, isr: &c.isr, out: out, successors: config.Successors}
	c.reconfiguration = reconfiguration{raft: node, log: log, members: members, isr: &c.isr}
	if config.Want != nil {
		members.want, c.reconfiguration.open = *config.Want, true
	}
	log.tail.SetBudget(config.Tails)
	log.tail.SnapshotFunc = c.snapshotTransfer.snapshot
}

// Tick advances raft's clock. It is called once for each tick in which the core is Awake.
func (c *Core) Tick() {
	c.raft.dirty = true
	c.quiescence.tick()
	if c.tickHoles(); c.raft.neverLeads() {
		c.tickWitness()
		return
	}
	c.raft.dirty = true
	c.raft.Tick()
	c.witnesses.tick()
	c.election.tick(c.quiescence.idleTicks)
	c.proposals.tick()
	if timedOut := c.transfer.tick(); !timedOut { // Waiting proposals are served before the next attempt.
		c.maybeHandOver()
	}
	c.tickHealth()
	if c.raft.leading {
		c.isr.tick(c.now)
		c.isr.update(c.now)
		c.maybeChangeMembers()
	}
	c.snapshotTransfer.tick()
	c.tickLowDisk()
}

// Step processes a message from a peer. Messages that no healthy peer sends to this replica are dropped,
// which is safe because the network may drop any message.
func (c *Core) Step(m *raftpb.Message) {
	if m.GetTo() != c.replica || m.GetFrom() == c.replica || !fromPeer(m.GetType()) ||
		c.members.ignores(m) || !c.members.offline.accept(m) || c.log.isRewritten() {
		return
	}
	if m.GetType() == raftpb.MsgPreVote {
		c.abstention.maybeOffer(m)
	}
	if c.abstainsFrom(m) {
		return
	}
	if c.quiescence.wakes(m, c.abstention.active) {
		c.quiescence.wake()
	}
	if m.GetTerm() >= c.raft.term {
		c.noteSender(m)
	}
	if m.GetType() == raftpb.MsgApp {
		if m = c.limitAppend(m); m == nil {
			return
		}
	}
	c.raft.dirty = true
	if c.members.noteShortLog(m, c.log.end()) {
		c.updateIgnored()
	}
	if m.GetType() == raftpb.MsgApp && c.raft.isWitness() { // The leader should have sent no data.
		m.Entries = withoutData(m.GetEntries())
	}
	switch m.GetType() {
	case raftpb.MsgTimeoutNow:
		c.election.stepTimeoutNow(m)
	case msgOffer:
		c.takeOffer(endIn(m), m.GetEntries())
	case raftpb.MsgSnap:
		c.stepSnapshot(m)
	case raftpb.MsgSnapStatus:
		c.raft.ReportSnapshot(m.GetFrom(), raft.SnapshotFailure)
	case raftpb.MsgPreVote, raftpb.MsgVote:
		c.stepVote(m)
	default:
		c.raft.step(m)
		c.election.noteVoteRejection(m)
		c.learnCommitted(m)
		if m.GetType() == raftpb.MsgApp {
			c.caughtUp.await(m.GetTerm(), m.GetCommit())
			c.buffers.received(m.GetEntries())
		}
		if c.raft.leading && m.GetType() == raftpb.MsgAppResp {
			// A membership change may wait for this replica to catch up, or for acknowledgements of a probe.
			if c.isr.noteAcknowledgement(m.GetFrom(), c.now) || c.reconfiguration.probe != 0 {
				c.maybeChangeMembers()
			}
		}
	}
}

// noteSender records what a message of the present or a later term shows about its sender.
func (c *Core) noteSender(m *raftpb.Message) {
	switch {
	case fromLeader(m.GetType()):
		c.quiescence.heardLeader()
		c.retention.followAge(m)
	case c.raft.leading:
		if m.GetType() == raftpb.MsgHeartbeatResp && flagsOf(m)&flagAwaitsAppend != 0 {
			c.commitNotifier.probe(m.GetFrom())
		}
		c.commitNotifier.noteResponse(m)
		c.retention.noteActivity(c.now)
	}
}

// Unreachable reports to raft that a message to a replica was dropped, so that a leader probes that
// follower's log again.
func (c *Core) Unreachable(replica uint64) {
	c.raft.dirty = true
	if c.raft.leading && c.members.reachable(replica) {
		c.quiescence.wake()
	}
	c.commitNotifier.probe(replica)
}
