// Package cleaner is the log cleaner. It compacts the logs of topics with cleanup.policy=compact, several at
// a time.
//
//	actor     cleaner
//	parent    partitions
//	children  compactor-<n>
//	owns      which logs are due, being compacted, or left alone for a while; the rates; the backlog
//	on panic  stopped and made anew by partitions
//	loses     the running compactions, the adapted rates and the history of the backlog
//	mailbox   one by one
//	blocks    never
//	receives  Look (anybody), finished (compactor), tick, again, adjust, respawn (private)
//	sends     janitor.Wanted (storage), assigned (compactor)
//
//	actor     compactor-<n>
//	parent    cleaner
//	children  none
//	owns      one task at a time: a scan of the logs of one shard, or one compaction and its memory for keys
//	on panic  stopped and made anew by cleaner, which leaves its log alone for a while
//	loses     the keys in memory and the current group of segments; the next compaction starts again there
//	mailbox   one by one
//	blocks    on disk: it reads and writes a chunk of a log per turn
//	receives  assigned (cleaner), step (private)
//	sends     finished (cleaner)
//
// The cleaner regularly has each storage shard scanned for logs that are due for compaction, and takes those
// with the highest dirty ratio, as Kafka's log cleaner does. Leaders and followers compact independently, and
// readers see the same records on both. Only segments below a checkpoint may be compacted, so the cleaner
// requests a checkpoint if nothing else keeps a log from being due. partitionlog.Compaction explains how a
// compaction works and why it disturbs neither readers nor appends.
//
// A log is also due, and comes first, when its dirty records or its tombstones reach their deadline
// (partitionlog.Log.AgeDirty). So an idle topic or a follower does not keep a deleted value for ever.
//
// The cleaner is a child of the replica manager (the actor "partitions") and not of storage, because the
// replica manager knows which logs exist and how their topics are configured.
//
// A compaction needs disk space before it frees any. It starts only while there is enough free space, and is
// aborted when space gets scarce; another log may need less.
//
// # Threads and hung disks
//
// Pace.Threads compactions run at once, each with an equal share of the memory for keys. The cleaner itself
// touches no log, since even the lock of a log may be held by somebody who waits for its disk. A compaction
// that makes no progress counts only against the threads and the memory of its own shard, so the other shards
// go on. The logs of a disk that has failed are left alone.
//
// # Rates
//
// A rate that an operator has set is shared by all compactions. Otherwise each shard has an adaptive rate,
// see package pace. It yields to the shard's producers, but not below what keeps up with the records that
// they write to compacted logs.
//
// This package is not part of the supported API.
package cleaner
