// Package share is the state machine of a share group (KIP-932): its members read partitions together, and
// each record goes to one of them. The package is pure, like package consumer: requests, the time and the
// topics of the cluster go in, responses and records for the log come out.
//
// The group epoch is bumped when subscriptions or topics change, and when more partitions become assignable.
// At most one target assignment is computed per assignment interval. There is no revocation: a member's next
// heartbeat moves it to the target epoch and gives it its target assignment.
//
//	state    while
//	Empty    it has no members
//	Stable   it has some
//	Dead     it is gone for good
//
// # Share state
//
// The leader of each partition stores the group's delivery state for that partition (see package
// actors/coordinator/shares/sharepartition). The group decides which partitions have share state, and assigns
// only those. It changes their state through a StateOp, which the group's actor sends to the leaders:
//
//	a member subscribes to a topic, or a topic grows   the partitions are recorded as initializing
//	that record is committed                           a StateOp asks their leaders to initialize the state
//	the leaders have responded                         the partitions are recorded as initialized, and assigned
//	an administrator deletes the offsets of a topic    the topic is recorded as deleting
//	that record is committed                           a StateOp asks the leaders to delete the state
//	the leaders have responded                         the topic is removed from the record
//
// So the log covers all state that a leader may have, and each step can be repeated. An operation that fails,
// or whose result is lost in a coordinator change, is restarted by the next heartbeat or request. State that
// is left over from an earlier group with the same id has a higher state epoch. Its leader rejects the
// initialization with FENCED_STATE_EPOCH, after which the group deletes the state and initializes it again.
//
// A partition normally starts at share.auto.offset.reset (start offset -1). Partitions that are added to a
// subscribed topic start at offset 0, so that records produced before the group noticed them are not skipped.
//
// An administrator can alter offsets only while the group is empty. The share state is then reinitialized at
// the given offset, in a new epoch, and the response waits for the leaders.
//
//	file            holds
//	group.go        the group
//	member.go       members; validation of requests
//	heartbeat.go    ShareGroupHeartbeat; members that leave or time out
//	assign.go       the group epoch and the target assignment
//	share_state.go  initialization and deletion of share state
//	messages.go     admin requests; StateOp
//	record.go       the group's log records
//
// The package knows nothing of actors, clocks and the image. Imported by actors/coordinator/groups/groupactor
// and the request packages.
//
// This package is not part of the supported API.
package share
