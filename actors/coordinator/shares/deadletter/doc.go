// Package deadletter implements the dead-letter queue (DLQ) of share groups (KIP-1191). When a share consumer
// rejects a record, or the record reaches the delivery count limit, the DLQ writer reports it in the topic
// named by the group config errors.deadletterqueue.topic.name. Each node runs one writer.
//
//	actor     letters
//	parent    shares
//	children  none
//	owns      the queued and in-flight DLQ writes
//	on panic  stopped; the share-partition manager respawns it after a backoff
//	loses     pending DLQ writes: the share-partitions send them again to the next writer
//	mailbox   one by one
//	blocks    on disk, when it reads source records to copy them
//	receives  Send, group.Proposed, link.Incoming, link.Returned, metadata.Submitted, again
//	sends     Delivered, once per Send; Delayed; group.Propose (partitions that this node leads), link.Call
//	          (other nodes), metadata.Submit (to create a dead-letter topic)
//
// # Write path
//
//  1. The share-partition (package sharepartition) moves the record to the state Archiving. Once that state
//     is committed, it sends the offset range to the writer in a Send.
//  2. The writer appends one DLQ record for each offset. The DLQ partition is the index of the source
//     partition modulo the partition count of the dead-letter topic. If another node leads that partition,
//     the batch is forwarded to that node's writer.
//  3. The writer replies with Delivered, and the share-partition moves the record to Archived.
//
// A new leader repeats these steps for every record that is still Archiving, so the DLQ may contain
// duplicates.
//
// A DLQ record has six headers: the source topic, partition and offset, the group, the delivery count, and
// the reason. With errors.deadletterqueue.copy.record.enable it also has the key, value and headers of the
// source record.
//
// # Failures
//
//	failure                                        handling
//	the topic is missing and auto-creation is off  retried with backoff, and reported at once
//	the topic is not enabled as a DLQ, or its      the same
//	name is not allowed
//	no leader, a full disk, a lost connection      retried with backoff, and reported after maxAttempts
//	a compressed copy exceeds max.message.bytes    the DLQ record has only the six headers; logged
//	the source record cannot be read               the same, after maxAttempts reads; the error is logged
//	it is damaged, and has other replicas          retried until the repair, or until another node leads
//
// The dead letter of a job in a work queue never lacks its content: it is retried and reported instead.
//
// Kafka archives a record whose dead letter cannot be written, and so loses it. Here it stays Archiving until
// the write succeeds, or the group no longer has a dead-letter topic. The writer reports that by Delayed,
// which becomes a problem in the status of the cluster.
//
// Imported by actors/coordinator/shares/sharepartition and actors/coordinator/shares.
//
// This package is not part of the supported API.
package deadletter
