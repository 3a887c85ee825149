// Package group is one replica of a Raft group: an actor around a pure state machine.
//
// Core (core.go and the files around it) is a step machine on go.etcd.io/raft: a call goes in, Effects come
// out. The actor carries out the effects by messages to the write-ahead log, the applier, the links to peers,
// and the askers. Storage is asynchronous throughout: the core never waits for the disk, and several appends
// and applies may be in progress.
//
// It does not know what is replicated (Machine and Preparer do), touches neither disk nor network, and has no
// clock: ticks come from the host, and only while time could change something. Imported by raftactor and by
// packages that propose.
//
//	Name      group-<name>
//	Parent    raft
//	Children  applier; catchup while this replica fetches the state of another one
//	Owns      raft's state of one replica, the tail of its log, the Preparer, the waiting requests
//	On panic  core and applier are one unit: both stop, all waiters are answered, the host rebuilds them
//	Loses     leadership; proposals not committed. Nothing that was acknowledged
//	Mailbox   batched: all proposals that wait enter raft as one message
//	Blocks    never
//	Receives  Propose, Want, Transfer, DescribeMembers, DescribeStanding, TellMembers (anybody), Step,
//	          Unreachable (links), Tick, Campaign, NodeChanged, ReplicaLost, Resign (host), walactor.Loaded,
//	          walactor.Appended, walactor.Embedded (wal), applier.Applied (applier), catchup.Done (catchup),
//	          janitor.Capture, janitor.Checkpointed (janitor), applier.Share (host; these three are passed
//	          on to the applier)
//	Sends     walactor.Load, walactor.Append, walactor.Embed (wal), applier.Apply, applier.Position (applier),
//	          Send (links), Awake (host), LeaderChanged, MembersChanged, CaughtUp (Events), Proposed,
//	          Transferred, MembersDescribed, StandingDescribed (askers), janitor.Register,
//	          janitor.Unregister (janitor)
//
// # What happens to a proposal
//
//	Propose ─ refused: ErrNotLeader, ErrBusy, ErrVotes, or the Preparer's error; nothing happened
//	   ├─ waits during a leadership transfer, and is then refused with the name of the next leader
//	   ├─ waits while too much is uncommitted, and is refused with ErrBusy if that lasts
//	   ├─ Copies: answered once enough voters have what is committed
//	   ├─ Confirm, or what the Preparer wants confirmed: answered once an entry that comes after is applied
//	   └─ prepared ─ in raft's log ─ leadership lost: ErrLostLeadership
//	                     └─ committed, handed to the applier ─ the unit dies: ErrLostLeadership
//	                                            └─ applied: result
//
// # Files
//
//	core.go, ready.go    raft's step machine and its effects
//	propose.go           proposals and their askers
//	crowd.go             proposals that wait because too much is uncommitted
//	election.go          which replica stands for election, and when
//	role.go              the duties of a leader, and when a group may sleep
//	members.go           from the current membership to the wanted one
//	voter_change.go      when the voters may change without a risk to the quorum
//	roster.go            no vote for a replica that an entry puts out
//	refusal.go           what a candidate learns from refused votes
//	insync.go            which replicas are in sync
//	copies.go            proposals that wait for more copies than a majority
//	lost.go              replicas that were given up
//	standing.go          the durable state that a replica knows of its group
//	judge.go             how a group goes on whose members are gone
//	commits.go           when followers learn that more is committed
//	transfer.go          leadership transfers
//	witness.go, bare.go  voters without data
//	withheld.go          the entries that a leader withholds from them
//	yielding.go          when the group can do without them
//	install.go, fetch.go installing a copied state in place of dropped entries
//	tail.go, recover.go  the log in memory, and after a restart
//	trim.go              how much of it stays there for peers, within the budget of the node
//	inherit.go           taking the place of a group that has lost its majority
//
// # How many copies
//
// An entry is committed when a majority of the voters has it on disk. That is how many copies an acknowledged
// entry has; a proposal with Copies waits for more:
//
//	replicas               copies when it is acknowledged                 the group goes on without
//	one                    1                                              nobody
//	two                    2                                              nobody
//	two and a witness      2, or 1 while the other one is out of sync     any one of the three
//	three                  2, mostly 3 a moment later                     any one
//
// A witness is a voter that keeps terms and indexes but no data: see witness.go and withheld.go. A group of
// two replicas gets one if there is a third node to put it on; whoever sets the members decides that.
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
// The new unit does not mistake answers to the old one for its own: an Address means one incarnation of an
// actor, and tokens carry the incarnation as well, for answers that take a detour.
package group
