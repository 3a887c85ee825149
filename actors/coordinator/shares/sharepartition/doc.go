// Package sharepartition implements a share-partition (KIP-932): the delivery state of one partition for one
// share group. It acquires records for share consumers, tracks their acquisition locks, and applies their
// acknowledgements. The actor runs on the partition's leader.
//
// An acquired record is locked for one consumer, which accepts, releases or rejects it, or renews the lock. A
// record that is released, or whose lock expires, is delivered again until it reaches the delivery count
// limit. Records that are rejected or reach the limit are archived, after a write to the dead-letter queue
// (package deadletter) if the group has one. Package window has the state machine of a record.
//
//	actor     share-<group>-<partition>
//	parent    shares
//	children  none
//	owns      the in-flight records and their acquisition locks; the index of a work queue
//	on panic  stopped; after a backoff, the next request spawns a new actor, which loads the durable state
//	loses     the acquisition locks: their records are available again, with their last written delivery count
//	mailbox   batched: all acknowledgements of a turn become one proposal to the partition's Raft group
//	blocks    on disk, when a cold read looks up an index, and when it reads jobs
//	receives  Acquire, Acknowledge, Pass, Leave, Reload, Start, group.Proposed, partition.Woken,
//	          deadletter.Delivered, deadletter.Delayed, DLQWriterStarted, remoteFetched, expired, idle, wake,
//	          queueTimer
//	sends     Acquired, Acknowledged, Ready (share sessions); group.Propose and partition.Wait (the partition);
//	          deadletter.Send; LoadFailed (the parent)
//
//	state     event                                      next
//	loading   the durable share state has been read      serving
//	loading   the Raft group fails the read              stopped: a backoff precedes the next actor
//	serving   new leader epoch, new state epoch, Reload  stopped: waiting sessions retry
//	serving   unused for a whole idleInterval            stopped: an idle share group costs nothing
//
// # Durability
//
// Unlike Kafka, Chronik has no separate share coordinator: the partition's own Raft group replicates the
// share state. Acquisitions and lock renewals exist only in the leader's memory. Every other state change is
// proposed to the Raft group, and an acknowledgement gets its reply when a quorum has committed it. Several
// proposals may be in flight. A proposal that is refused with group.ErrBusy is rolled back, which leaves its
// records acquired by the same session as before. Any other failure stops the actor, which loses its locks.
//
// # Work queues
//
// If the topic names the group in queue.groups, the actor reads the log into an index of the unfinished jobs
// (package queue), which decides what is acquired. The window and the durable state stay the same. A response
// has copies of the acquired records, and no region of the log. The actor publishes its counts as a
// partition.ShareStatus, and runs for as long as this node leads. It stops when a config changes that the
// index depends on, or when unfinished jobs are deleted.
//
// # Waiting for records
//
// A share session that finds no records joins a queue of waiters. When records become available, the first
// waiter gets Ready. It responds with Acquire, or with Pass if its client has stopped waiting, and only then
// is the next waiter notified. So one record wakes one consumer, and an idle consumer causes no messages.
//
// The package does not deal with connections or Kafka's wire protocol. Imported by actors/coordinator/shares
// and actors/request/share.
//
// This package is not part of the supported API.
package sharepartition
