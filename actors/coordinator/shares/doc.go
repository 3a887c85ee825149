// Package shares implements the share-partition manager (KIP-932). A share-partition is the delivery state of
// one partition for one share group, and lives on the partition's leader. The manager routes requests to the
// actor of each share-partition, spawns that actor on first use, and supervises the node's dead-letter queue
// (DLQ) writer.
//
//	actor     shares
//	parent    broker
//	children  share-<group>-<partition>, one for each share-partition that is in use and led here;
//	          letters, the DLQ writer
//	owns      the table of share-partition actors
//	on panic  stopped with its children; the broker builds a new one
//	loses     the state of its children: acquisition locks and pending DLQ writes
//	mailbox   one by one
//	blocks    never
//	receives  sharepartition.Acquire, Acknowledge, Pass, Leave, Reload, Start, LoadFailed; respawnDLQWriter
//	sends     the first six to its children, and sharepartition.DLQWriterStarted
//
// A share session sends only its first request through the manager. The reply carries the address of the
// share-partition actor, which the session uses until that actor stops.
//
// Share groups are spread over these packages:
//
//	actors/coordinator/shares/sharepartition  the actor of one share-partition
//	actors/coordinator/shares/window          its in-flight records, as a pure state machine
//	actors/coordinator/shares/queue           the index of a work queue, also pure
//	actors/coordinator/shares/deadletter      the dead-letter queue writer (KIP-1191)
//	actors/partition/shares       the durable share state, replicated with the partition
//	actors/coordinator/groups/share           group membership and partition assignment
//	actors/request/share          share sessions
//
// The manager does not check group membership: as in Kafka, any share session may acquire records. Imported
// by actors/broker.
//
// This package is not part of the supported API.
package shares
