// Package group is one replica of a Raft group: an actor around a pure state machine.
//
// Core wraps go.etcd.io/raft: a call goes in, Effects come out. The actor carries out the effects by sending
// messages to the write-ahead log (WAL), the applier, the links to peers, and the callers. Storage is
// asynchronous: the core never waits for the disk, and several appends and applies may be in progress.
//
// The package does not know what is replicated (applier.Machine and applier.Preparer do), touches neither
// disk nor network, and reads no time of day. The host, which is the actor of package raftactor, drives one
// Clock for all groups. The group actor and its applier fail and restart together, and are called a unit.
// Imported by raftactor and by packages that propose.
//
//	Name      group-<name>
//	Parent    raft
//	Children  applier; catchup while this replica fetches a snapshot
//	Owns      raft's state of one replica, the tail of its log, the Preparer, the waiting requests
//	On panic  core and applier are one unit: both stop, all waiters are answered, the host rebuilds them
//	Loses     leadership; proposals not committed. Nothing that was acknowledged
//	Mailbox   batched: all proposals that wait enter raft as one message
//	Blocks    never
//	Receives  Propose, Want, Transfer, DescribeMembers, DescribeReplica, TellMembers, RaiseTerm (anybody),
//	          Step,
//	          Commit, Unreachable (links), Tick, NodeChanged, ReplicaLost, HealthChanged, Resign, ReplicaBack,
//	          Repair (host), walactor.Loaded, walactor.Appended (wal), applier.Applied (applier),
//	          catchup.Done (catchup), janitor.Capture, janitor.Checkpointed (janitor), applier.OpenSnapshot
//	          (host; these three are passed on to the applier)
//	Sends     walactor.Load, walactor.Append (wal), applier.Apply, applier.Position
//	          (applier), Send (links), Awake, Reopen (host), LeaderChanged, MembersChanged, CaughtUp (Events),
//	          Proposed, Transferred, MembersDescribed, ReplicaDescribed (callers), janitor.Register,
//	          janitor.Unregister (janitor)
//
// A proposal is a kit.Call. Appends and applies are not: they are ordered streams, in which a later reply
// stands for all earlier ones. The core fails together with its applier, and the node with its WAL. The core
// is a kit.Waiter, so the watchdog notices a stream that stands still.
//
// For a unit that has failed, the host sends Offline to Events.
//
// # What happens to a proposal
//
//	Propose ─ rejected without effect: ErrNotLeader, ErrBusy, ErrStillVoter, or the Preparer's error
//	   ├─ waits during a leadership transfer, and then fails with ErrNotLeader, naming the new leader
//	   ├─ waits while too much is uncommitted, and fails with ErrBusy if that lasts
//	   ├─ AwaitMinISR: answered once enough voters have the committed log
//	   ├─ Confirm, or Prepared.Confirm: answered once a later entry is applied
//	   └─ prepared ─ in raft's log ─ leadership lost: ErrLostLeadership
//	                     └─ committed, handed to the applier ─ the unit dies: ErrLostLeadership
//	                                            └─ applied: result
//
// # Ticks
//
// A healthy replica is quiescent, whether it is busy or idle: it gets no ticks and sends no heartbeats. The
// links detect dead nodes, and the hosts report failed replicas. For everything else a replica sets a timer,
// which costs no message unless it expires. A tick is 100 ms. A replica is awake, and gets every tick,
//
//   - while a wait is overdue. A leader waits 5 ticks for its entries to be committed and on all reachable
//     followers. A follower with uncommitted entries waits 7 ticks for any message of its leader. Raft then
//     gets the ticks that it has missed, so its timeouts count from the start of the wait;
//   - for 4 ticks after an event: a vote, a new role, term or membership, a snapshot, a rejected or dropped
//     append, an entry refused for lack of disk space;
//   - while it has no leader or no reachable quorum, probes a follower, fetches a snapshot, holds blocked
//     proposals, or has a leadership transfer or a membership change to finish.
//
// So each fault is still found:
//
//	fault                           found by                      within
//	a link drops an append          Unreachable, NodeChanged      the next heartbeat
//	an append is lost silently      the leader's wait             0.5 s after the last progress
//	a Commit is lost                the follower's wait           0.7 s; the follower wakes the leader
//	a follower hangs or lags        the leader's wait             it leaves the ISR after 1 to 2 s
//	a leader hears no quorum        the leader's wait             it steps down after 1 to 2 s
//	a leader hangs with entries     the followers' waits          they campaign after 1 to 2 s
//	a leader has been deposed       the term of any response      its next append
//
// A leader that hangs with nothing in progress is found by the watchdog of its node. A quiescent follower's
// lease does not expire by itself: a vote request wakes the follower, which wakes the leader (election.go).
//
// A busy leader does its periodic work, the ageing of its tail and the appends to witnesses, in the turns
// that it has anyway. It gets a single Tick for the rest, 5 ticks after the group has become idle. Likewise
// a quiescent replica learns only in its next turn that a small entry is applied; see mayApplySilently.
//
// # Parts and files
//
// Core is made of parts that own its state; its declaration lists them from the lowest to the highest.
//
//	core.go, ready.go               Core: its entry points, and its handling of raft's Ready
//	raft_node.go, log.go            raftNode: etcd raft and the role; replicaLog: appends and applies
//	members.go, effects.go          members: who is reachable, and fit to lead; outbox: the Effects
//	raft_messages.go                what Raft's messages mean here beyond etcd raft
//	restart.go, caught_up.go        bootstrap of a group, restart from the WAL; caughtUp
//	election.go                     election: how a leader is elected, and which replica campaigns when
//	propose.go, backpressure.go     proposals, and the limit on uncommitted ones
//	quiescence.go, clock.go         quiescence: when a replica gets ticks
//	commits.go                      commitNotifier: how followers learn the commit index
//	abstention.go                   abstention: a salvaged replica does not vote as if it remembered
//	remnant.go, holes.go            salvaged replicas complete each other's logs
//	leadership_transfer.go          transfer of the leadership, also for controlled shutdown
//	successor.go                    the choice of its target, evenly across groups
//	health.go                       leaders on unhealthy nodes transfer their leadership, or are voted out
//	isr.go, min_isr.go              isr: its shrinking and expansion; min.insync.replicas
//	offline_replicas.go             replicas that have failed on a node that is still up
//	membership.go                   reconfiguration: how changes are proposed and made durable
//	membership_actor.go             what the Actor does for a change of the membership
//	membership_step.go              the steps from the current membership to the target
//	membership_voter_change.go      when the voters may change without risk to the quorum
//	membership_removal.go           no vote for a replica that a log entry removes
//	membership_election.go          elections among replicas that disagree on the membership
//	snapshot_transfer.go            snapshotTransfer, to a follower that is too far behind
//	snapshot_fetch.go               the actor's part of a snapshot transfer
//	recopy.go                       a damaged replica gives up its leadership, and is copied again
//	low_disk.go                     lowDisk: followers that have no disk space for entries
//	recovery_plan.go                quorum loss: lossless or unclean recovery, and from which replicas
//	recovery_salvage.go             which losses of salvaged replicas a new group may pass over
//	recovery_replica_state.go       what each replica reports for that decision
//	recovery_adopt_log.go           how the new group adopts the log of the old one
//	recovery_force_new_cluster.go   forcing a single-voter metadata quorum
//	witness*.go                     voters without data, and witnessReplication
//	tail_trim.go, internal/logtail  retention: how much of the log stays in memory for lagging peers
//
// # Durability
//
// An entry is committed when a quorum of the voters has fsynced it. A caller that needs it on more replicas
// follows up with AwaitMinISR.
//
//	replicas            data replicas that have an acknowledged entry   failures tolerated
//	one                 1                                               none
//	two                 2                                               none
//	two and a witness   2, or 1 while the other is out of the ISR       any one of the three
//	three               2, usually 3 a moment later                     any one
//
// A witness is a voter that stores terms and indexes but no data; see witness.go. The sender of Want decides
// on witnesses: a group of two replicas gets one if there is a third node for it.
//
// # Appends of a unit that has failed
//
// A unit that is rebuilt loads its state through the mailbox of the write-ahead log. The appends of the
// failed unit are in the same mailbox before that, since the host starts the new unit only after the old one
// is gone (kit.Terminated). So Load returns everything that the failed unit asked to write, acknowledged or
// not, and nothing can be written without the new unit knowing. This matters: if an append of the failed unit
// could reach the log after Load, the new unit would hold a shorter log than the disk, and might vote as if
// entries that it has acknowledged, or a vote that it has given, did not exist.
//
// The new unit does not mistake responses to the old unit for its own. An Address refers to one incarnation
// of an actor, and tokens carry the incarnation as well, for responses that arrive indirectly.
//
// This package is not part of the supported API.
package group
