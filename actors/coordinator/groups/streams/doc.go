// Package streams is the state machine of a streams group (KIP-1071): the members of a Kafka Streams
// application. The coordinator knows the application's topology, creates its internal topics, and assigns
// tasks to members. The package is pure and no call waits: requests, the time and the topics of the cluster
// go in, responses and records for the log come out.
//
// Epochs and reconciliation work as in package consumer, with tasks instead of partitions.
//
//	state of the group   while
//	Empty                it has no members
//	NotReady             topics of the application are missing, or have the wrong number of partitions
//	Assigning            its epoch has no target assignment yet
//	Reconciling          a member does not have its part of the target yet
//	Stable               all members have their part of the target
//	Dead                 it is gone for good
//
//	member state  event                                          next
//	stable        a new target requires revocations              unrevoked, in its old epoch
//	stable        a new target requires none                     stable or unreleased, in the new epoch
//	unrevoked     it no longer reports the revoked tasks         as from stable
//	unrevoked     the rebalance timeout expires                  removed
//	unreleased    a task that it waits for is released           unreleased or stable
//	any           the session timeout expires                    removed
//	any           a static member leaves temporarily (epoch -2)  its tasks are kept for a session
//
// A task is active on at most one member. Each stream thread is a member, and a process never has a task
// twice. Tasks pending revocation count for both rules. A standby or warm-up task, called a replica here, is
// promoted to the active task in place, and an active task is demoted in place.
//
// # Warm-up tasks
//
// A task with much state should not stop while another process restores that state. When the assignor moves a
// running stateful task, the task first stays with its owner, and the next owner gets a warm-up task. When
// that member reports a lag within the acceptable recovery lag, the group epoch is bumped and the task moves.
// Settings.Warmups limits the concurrent warm-up tasks, and further moves wait. A task that is not running
// moves at once.
//
// Package membership has what the group types share: static members, deadlines, and the rollback after a
// failed write. The task offsets that members have reported are not in the log, so the next coordinator asks
// for them.
//
//	file                  holds
//	group.go              the group and the owners of its tasks
//	member.go             members, and how a request updates them
//	check.go              validation of requests and topologies
//	heartbeat.go          StreamsGroupHeartbeat
//	topology.go           the topology resolved against the cluster's topics
//	partitions.go         partition counts of internal topics
//	target_assignment.go  the group epoch and the target assignment
//	warmup.go             warm-up tasks
//	reconcile.go          the next step of a member towards the target
//	owned_tasks.go        the tasks and offsets that members report
//	endpoints.go          endpoints for interactive queries
//	leave.go              members that leave or are fenced; ticks
//	record.go             the group's log records
//	describe.go           StreamsGroupDescribe; stale offset commits
//
// The rules and codes are those of KIP-1071 and Kafka 4.4. Chronik is more lenient in these points. A member
// that rejoins under its id keeps its tasks, and one that missed a response gets its assignment again. While
// a new target is due, only members without tasks are told that assignments are delayed, since that makes a
// member stop working. When all members have left, the next one may come with another topology.
//
// The package knows nothing of actors, clocks, offsets and the image. Imported by
// actors/coordinator/groups/groupactor.
//
// This package is not part of the supported API.
package streams
