// Package classic is the state machine of a consumer group of the classic protocol. In that protocol
// (JoinGroup and SyncGroup) one member, the group leader, computes the assignment. The package is pure:
// requests and the time go in, Effects come out.
//
//	state                  request or event                         next
//	Empty                  a member joins                           PreparingRebalance, for the initial delay
//	PreparingRebalance     all have joined, or time is up           CompletingRebalance; Empty without members
//	CompletingRebalance    the leader's assignment is committed     Stable
//	CompletingRebalance    a member joins, leaves or times out      PreparingRebalance; waiting syncs end
//	Stable                 a member joins anew, leaves, times out   PreparingRebalance
//	Stable                 a static member rejoins unchanged        Stable, after its new id is committed
//	Stable, adopted        its record is committed                  PreparingRebalance, if the record says so
//	Stable, adopted        it was unbalanced for maxUnbalancedTime  PreparingRebalance
//	Empty, Dead            the group is deleted                     Dead, for good
//
// An adopted group is one that was downgraded from the KIP-848 protocol.
//
// A member stays alive by heartbeats, and also while its JoinGroup or SyncGroup awaits a response. A member
// id that was issued but has not joined yet (KIP-394) expires after one session timeout.
//
//	file         holds
//	group.go     the group and its members
//	join.go      JoinGroup
//	static.go    members with an instance id that rejoin (KIP-345)
//	rebalance.go from one generation to the next
//	sync.go      SyncGroup, and what becomes of the assignment
//	session.go   Heartbeat, LeaveGroup, and members that time out
//	record.go    the group as it is written to the log
//	export.go    upgrade to the KIP-848 protocol, and downgrade from it
//
// The rules and codes are those of KIP-62, KIP-345, KIP-394, KIP-559 and KIP-814.
//
// The package knows nothing of actors, clocks, offsets and the log. Imported by
// actors/coordinator/groups/groupactor.
//
// This package is not part of the supported API.
package classic
