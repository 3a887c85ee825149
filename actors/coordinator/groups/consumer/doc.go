// Package consumer is the state machine of a consumer group that uses the KIP-848 rebalance protocol, in
// which the coordinator computes the assignment. The package is pure and no call waits: requests, the time
// and the cluster's topics go in, and responses and log records come out.
//
// The group epoch is bumped by everything that may change the assignment: joins, leaves, and changes of
// subscriptions, topics or permissions. Each epoch has a target assignment. Heartbeats reconcile each member
// with its part of the target: the member first revokes the partitions that it loses, and then gets its new
// partitions as their previous owners release them.
//
//	state of the group   while
//	Empty                it has no members
//	Assigning            its epoch has no target assignment yet
//	Reconciling          a member does not have its part of the target yet
//	Stable               all members have their part of the target
//	Dead                 it is gone for good
//
//	member state  event                                           next
//	stable        it must revoke partitions not yet acknowledged  stable, until it reports them as owned
//	stable        a new target requires revocations               unrevoked, in its old epoch
//	stable        a new target requires none                      stable or unreleased, in the new epoch
//	unrevoked     it no longer reports the revoked partitions     as from stable
//	unrevoked     the rebalance timeout expires                   removed
//	unreleased    a partition that it waits for is released       unreleased or stable
//	any           the session timeout expires                     removed
//	any           a static member leaves temporarily (epoch -2)   its partitions are kept for a session
//
// A small group computes its target at once. A large group waits briefly for further joins; see
// assignmentDelay.
//
// A partition belongs to a member while it is assigned to that member or pending revocation, and no other
// member gets it meanwhile. A member may own more partitions than it reports; see ownedPartitions.
//
// # Members that speak the classic protocol
//
// Classic members come from a classic group that was upgraded, or join a KIP-848 group. A JoinGroup is
// treated like a heartbeat: it is answered at once, with the member's epoch as the generation, and the
// subscription says which partitions the member has. A Heartbeat answers REBALANCE_IN_PROGRESS while there is
// something new for the member. When no member uses the KIP-848 protocol any more, Downgraded returns the
// classic group that follows. A group may change its protocol at any moment of a rebalance, so each
// conversion keeps two promises: a partition stays with the member that may have it until that member was
// told and has confirmed that it revoked it; and if some partition has no owner then, or may have none, the
// members join again.
//
// Package membership has what the group types share: static members, deadlines, and the rollback after a
// failed write.
//
//	file                  holds
//	group.go              the group and its indexes
//	member.go             members, and how a request updates them
//	heartbeat.go          ConsumerGroupHeartbeat
//	check.go              validation of requests
//	target_assignment.go  the group epoch, subscriptions, regular expressions, the target assignment
//	authorize.go          which matches of its regular expression a member may be assigned
//	reconcile.go          the next step of a member towards the target
//	owned_partitions.go   the partitions that a member reports as owned
//	leave.go              members that leave or are fenced
//	classic_members.go    JoinGroup, SyncGroup, Heartbeat and LeaveGroup of classic members
//	migrate.go            upgrade from a classic group, and downgrade to one
//	record.go             the group's log records
//	describe.go           ConsumerGroupDescribe; stale offset commits
//
// The rules and codes are those of KIP-848, KIP-1082, KIP-1251 and Kafka 4. Chronik is more lenient in six
// points. A member that rejoins under its id keeps its partitions. A member that missed the response which
// revokes a partition is not fenced for still having it, and neither is one that misses several responses in
// a row. A member with a new regular expression is answered once it is known what that matches. Heartbeats of
// classic members notice new topics too. An assignment that changes within a member epoch is repeated until
// the member reports it.
//
// The package knows nothing of actors, clocks, offsets and the image. Imported by
// actors/coordinator/groups/groupactor.
//
// This package is not part of the supported API.
package consumer
