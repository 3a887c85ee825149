// Package cleaner is the log cleaner. It compacts the logs of topics with cleanup.policy=compact, one at a
// time and throttled.
//
//	Card
//	Name      cleaner
//	Parent    partitions
//	Children  none
//	Owns      the compaction under way and its memory for keys; which logs are left alone for a while
//	On panic  stopped and made anew by partitions
//	Loses     the keys in memory and the current group of segments; its successor starts again there
//	Mailbox   one by one
//	Blocks    on disk: it reads and writes a chunk of a log per turn
//	Receives  Look (anybody), tick, step, again (private)
//	Sends     janitor.Wanted (storage)
//
// The cleaner regularly looks for logs on this node that are due for compaction and takes the one with the
// highest dirty ratio, as Kafka's log cleaner does. Leaders and followers compact independently, and readers
// see the same records on both. Only segments below a checkpoint may be compacted, so the cleaner requests a
// checkpoint if nothing else keeps a log from being due. partitionlog.Compaction explains how a compaction
// works and why it disturbs neither readers nor appends.
//
// A log is also due, and comes first, when its dirty records or its tombstones reach their deadline
// (partitionlog.Log.AgeDirty). So an idle topic or a follower does not keep a deleted value for ever.
//
// The cleaner is a child of the replica manager (the actor "partitions") and not of storage, because the
// replica manager knows which logs exist and how their topics are configured. A data directory has one
// replica manager, and so one cleaner.
//
// A compaction needs disk space before it frees any. It starts only while there is enough free space, and is
// aborted when space gets scarce; another log may need less.
//
// Throttling works by pauses: each step counts the bytes that it has read and written, and the next step
// waits until the rate allows it.
//
// This package is not part of the supported API.
package cleaner
