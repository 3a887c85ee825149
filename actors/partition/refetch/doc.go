// Package refetch reports damaged batches and fetches them again from another replica or the bucket. It also
// asks the other replicas about ranges that a salvage has given up, and compares digests with them.
//
//	actor     refetch
//	parent    broker
//	children  none
//	owns      the one repair and the one survey in progress, and the time of the next attempt for each damage
//	on panic  stopped and rebuilt by the broker; known damage is logged again
//	loses     the repair in progress, which starts over
//	mailbox   one by one
//	blocks    on disk, to read or write one chunk, and for the fsync and the index that end a repair
//	receives  link.Incoming, link.Returned, found, tick, proceed
//	sends     link.Call (links), link.Answer, janitor.Wanted (janitor), metadata.Submit (metadata)
//
// Readers, the sorter and the opening of a log add damage to their shard's partitionlog.Shared. The actor
// takes the batches from the node's own bytes, the other replicas and the bucket (repair.go), and
// partitionlog.Repair checks and stores them. After a failure it tries again with a growing delay, or as soon
// as a replica returns. It marks the damage as unpatchable if a copy does not fit, the file does not take it,
// or all other replicas keep refusing. An unreachable replica is never the reason for that. The whole replica
// is then copied again: see actors/partition/recopy.go.
//
// # Over the link
//
//	call    | version 1 or 2 | topic id, 16 bytes | partition i32 | offset i64 | bytes i32 |    big endian
//	answer  | compacted i64 | mapped i64 | purged i64 |    only for version 2, which compacted logs use
//	        committed batches from the one that has the offset, at least one; the last may be incomplete
//
// Version 3 asks about a range with as many offsets as it has bytes, and the answer is a holding
// (given_up.go). Version 4 has the id of the Raft group as its offset, and is followed by a digest. The
// answer is a digest or nothing (compare.go).
//
// The package does not search for damage. It is imported by actors/broker. This package is not part of the
// supported API.
package refetch
