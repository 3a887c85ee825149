// Package remotefetch implements remote fetch for tiered storage (KIP-405): it downloads the parts of remote
// segments that readers need from the bucket into the node's local cache.
//
//	actor     recall
//	parent    broker
//	children  none
//	owns      the queued fetches, the running and the failed downloads, the clock of the cache
//	on panic  stopped; the broker builds a new one
//	loses     the queued and running fetches: their readers get an error and retry; which
//	          downloads have failed, until a reader asks for them again
//	mailbox   one by one
//	blocks    never; its background tasks block on the bucket and the disk. It waits for them when it stops
//	receives  *partitionlog.RemoteFetch (the cache), tick, ended, rechecked (background tasks)
//	sends     nothing: the cache wakes the readers
//
// A read below the local log start looks in partitionlog.PartCache, first for the index of the remote segment
// and then for a part (about 4 MiB of whole batches). On a miss the reader gets a
// *partitionlog.NotCachedError and waits, and the cache sends this actor a *partitionlog.RemoteFetch. The
// actor downloads the bytes in a background task. The cache verifies their checksum, stores them and wakes
// the reader, which repeats its read.
//
// Fetches that a reader waits for run before read-ahead fetches. The capacity of the cache bounds the number
// of fetches. The package shares only the connections to the bucket with package tier, so uploads delay no
// reader.
//
// A download that fails its checksum is retried at once, twice. After that the readers get the error, which
// names the bucket and the object; clients get KAFKA_STORAGE_ERROR and retry. The failure is published in
// Options.Problem until the same bytes can be read, or until no replica on this node needs them.
//
// The actor does not know who reads, or why. The package is imported by actors/broker.
//
// This package is not part of the supported API.
package remotefetch
