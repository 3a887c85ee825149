// Package consumer is a member of a consumer group (KIP-848) that runs one actor of the application for each
// assigned partition.
//
//	actor     member
//	parent    the root actor of broker.Group
//	children  partition-<topic>-<index>
//	owns      the membership, the fetch sessions, and the offsets that wait to be committed
//	on panic  rebuilt with the same member id, once all its children have stopped
//	loses     uncommitted offsets: their records are delivered again
//	mailbox   one by one
//	blocks    never
//	receives  startFetching, bufferFreed, processed, prepared, kafkaclient.Drain, kafkaclient.Continuation
//	sends     fetched, epochChanged, prepare, release; kafkaclient.Joined, kafkaclient.Drained
//
//	actor     partition-<topic>-<index>
//	parent    member
//	children  child, which runs the application's actor
//	owns      the fetched records of its partition; with ExactlyOnce, a transactional producer
//	on panic  rebuilt with a backoff. It also stops when its child fails or a transaction fails
//	loses     the child's state; the batch in progress is delivered again
//	mailbox   one by one
//	blocks    never; the child may
//	receives  fetched, Done, epochChanged, prepare, release, kafkaclient.Continuation
//	sends     Batch; startFetching, bufferFreed, processed, prepared
//
// # Flow control
//
// A child has one Batch at a time. The member leaves a partition out of its fetches while prefetchBytes wait
// for that child. Heartbeats do not depend on any child.
//
// # Exactly once
//
// Each partition has the transactional id <group>/<topic>/<index>. A new partition actor first fences its
// predecessor with that id, and then reads the committed offset. It recovers from every failed transaction in
// the same way, so it never has to guess whether a commit has succeeded.
//
// This package is not part of the supported API, except for the types that actors/broker exposes.
package consumer
