// Package consumer is a member of a consumer group (KIP-848) that runs one actor of the application for each
// assigned partition.
//
//	actor     member
//	parent    the root actor of broker.Group
//	children  partition-<topic>-<index>, with the suffix ~<n> while a predecessor still blocks
//	owns      the membership, the fetch sessions, the offsets that wait to be committed, and the progress
//	          and the failed attempts of each partition
//	on panic  rebuilt with the same member id, once all its children have stopped
//	loses     uncommitted offsets, whose records are delivered again; the counts of attempts
//	mailbox   one by one
//	blocks    never
//	receives  startFetching, bufferFreed, processed, failed, deadLettered, prepared, kafkaclient.Drain,
//	          kafkaclient.DescribeMember, kafkaclient.Continuation
//	sends     fetched, epochChanged, prepare, release; kafkaclient.Joined, kafkaclient.Drained,
//	          kafkaclient.MemberEvent, kafkaclient.Stalled, kafkaclient.MemberStatus
//
//	actor     partition-<topic>-<index>
//	parent    member
//	children  child, which runs the application's actor; dead-letters, a producer, once it is needed
//	owns      the fetched records of its partition; with ExactlyOnce, a transactional producer
//	on panic  rebuilt with a backoff. It also stops when its child fails or times out, or a write fails
//	loses     the child's state; the batch in progress is delivered again
//	mailbox   one by one
//	blocks    never; the child may
//	receives  fetched, Done, epochChanged, prepare, release, kafkaclient.Continuation
//	sends     Batch; startFetching, bufferFreed, processed, failed, deadLettered, prepared
//
// # Flow control
//
// A child has one Batch at a time. The member leaves a partition out of its fetches while prefetchBytes wait
// for that child. Heartbeats do not depend on any child.
//
// # Failures
//
// Each failure is a kafkaclient.MemberEvent, and stalls its partition when it has lasted for a minute.
//
//	failure                                    handling
//	the child panics, stops or times out       it is replaced, and the attempt has failed
//	the same, before it got its Batch          it is replaced, and no attempt has failed
//	the child asks for a retry                 the attempt has failed
//	the child does not respond                 without BatchTimeout, the partition waits
//	an attempt has failed                      the batch comes again after a backoff; from then on it shrinks
//	a record has failed alone too often        it goes to the dead-letter topic, if there is one
//	an output record is too large or invalid   as if the child had panicked
//	another write or a transaction fails       the partition restarts, and no record is given up for that
//	a batch cannot be fetched or decoded       the records before it are delivered, and the partition retries
//	the log was truncated (KIP-320)            the partition goes back to where the logs differ
//	the topic was deleted and created again    the partition begins with the oldest record of the new topic
//
// # Exactly once
//
// Each partition has the transactional id <group>/<topic>/<index>. A new partition actor first fences its
// predecessor with that id, and then reads the committed offset. It recovers from every failed transaction in
// the same way, so it never has to guess whether a commit has succeeded.
//
// This package is not part of the supported API, except for the types that have an alias in actors/broker.
package consumer
