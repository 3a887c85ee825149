// Package refetch reports damaged batches and fetches them again from another replica.
//
//	actor     refetch
//	parent    broker
//	children  none
//	owns      the one repair in progress, and the time of the next attempt for each damage
//	on panic  stopped and rebuilt by the broker; known damage is logged again
//	loses     the repair in progress, which starts over
//	mailbox   one by one
//	blocks    on disk, to read or write one chunk, and for the fsync that ends a repair
//	receives  link.Incoming, link.Returned, found, tick
//	sends     link.Call (links), link.Answer, janitor.Wanted (janitor)
//
// Readers, the sorter and the opening of a log add damage to the list in partitionlog.Shared. The actor asks
// the other replicas in turn, leader or not, and partitionlog.Repair checks and stores what they send. If
// none has a fitting copy, it tries again with a growing delay. A replica that has evicted the batches begins
// to download them, and has them for the next attempt. Without damage the actor has no timer.
//
// # Over the link
//
//	call    | version 1 | topic id, 16 bytes | partition i32 | offset i64 | bytes i32 |    big endian
//	answer  committed batches from the one that has the offset, at least one; the last may be incomplete
//
// A node of an earlier version refuses link.ServiceRefetch, and counts as a replica without a copy.
//
// The package does not search for damage. It is imported by actors/broker. This package is not part of the
// supported API.
package refetch
