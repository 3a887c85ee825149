// Package consumer is the state machine of a consumer group of the newer protocol (KIP-848). In that protocol
// the coordinator makes the assignment. The package is pure and every call answers at once: requests, the
// time and the topics of the cluster go in, answers and records for the log come out.
//
// The group has an epoch, which rises with everything that may change the assignment: members that join or
// leave, subscriptions, topics, permissions. Each epoch has a target assignment, and the heartbeats of each
// member lead it to its part of the target: first it gives up partitions that it is to lose, then it gets
// those that are free.
//
//	state of the group   while
//	Empty                it has no members
//	Assigning            its epoch has no target assignment yet
//	Reconciling          a member does not have its part of the target yet
//	Stable               all members have their part of the target
//	Dead                 it is gone for good
//
//	state of a member    event                                         next
//	stable               it must give back what it is only taking      stable, until it says that it has it
//	stable               there is a newer target, it must give back   unrevoked, in its old epoch
//	stable               the same, nothing to give back               stable or unreleased, in the new epoch
//	unrevoked            a heartbeat without what is to be given back   as from stable
//	unrevoked            the rebalance timeout is over                out of the group
//	unreleased           a partition that it waits for became free    unreleased or stable
//	any                  not heard of for a session                   out of the group
//	any                  a static member leaves for a while (-2)      its partitions are kept for a session
//
// Small groups have a target at once. In a large one it waits a little for others that join, see aimsIn.
//
// A partition belongs to the member that has it or still has to give it up, and is given to nobody else
// meanwhile. What a member reports is not all that it may have: see said.
//
// # Members that speak the classic protocol
//
// They come from a classic group that was upgraded, or join a group of the newer protocol. A JoinGroup is
// treated like a heartbeat: it is answered at once, with the member's epoch as the generation, and the
// subscription says which partitions the member has. A Heartbeat answers REBALANCE_IN_PROGRESS while there is
// something new for the member. When no member speaks the newer protocol any more, Downgraded returns the
// classic group that follows. A group may change its protocol at any moment of a rebalance, so each
// conversion keeps two promises: a partition stays with the member that may have it until that member was
// told and has confirmed that it gave it up; and if some partition has no owner then, or may have none, the
// members join again.
//
// # Undoing
//
// A call changes the group at once, before its records are committed. Settle then either confirms all changes
// since the last Settle or undoes them; deadlines are not undone.
//
//	file          holds
//	group.go      the group, its members, undoing
//	member.go     members, and what a request changes of them
//	heartbeat.go  ConsumerGroupHeartbeat
//	check.go      requests that are invalid for any group; epochs
//	advance.go    the next epoch, topics, regular expressions, the target assignment
//	authorize.go  which matches of its regular expression a member may be assigned
//	reconcile.go  the next step of a member towards the target
//	said.go       the partitions that a member reports, and what follows from that
//	leave.go      members that leave or are fenced; deadlines
//	foreign.go    JoinGroup, SyncGroup, Heartbeat and LeaveGroup of classic members
//	migrate.go    from a classic group and back to one
//	undo.go       what it goes back to if that is not written
//	record.go     the group as it is written to the log and read again
//	describe.go   descriptions of the group; checks of offset commits and reads
//
// The rules and codes are those of KIP-848, KIP-1082, KIP-1251 and Kafka 4. Five are more lenient. A member
// that rejoins under its id keeps its partitions. A member that missed the answer which takes a partition
// away is not fenced for still having it, and neither is one that misses several answers in a row. A member
// with a new regular expression is answered once it is known what that matches. Heartbeats of classic members
// notice new topics too.
//
// It knows nothing of actors, clocks, offsets and the image. Imported by actors/groups/groupactor.
package consumer
