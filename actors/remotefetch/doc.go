// Package remotefetch fetches the parts of remote segments that readers ask for, from the bucket into the cache.
//
//	actor     recall
//	parent    broker
//	children  none
//	owns      the recalls that wait, the downloads under way, those that have failed, the time of the cache
//	on panic  stopped; the broker builds a new one
//	loses     the recalls that wait or are under way: their readers get an error and ask again; which
//	          downloads have failed, until a reader asks for them again
//	mailbox   one by one
//	blocks    never; its errands do, on the bucket and the disk. When it stops it waits for their end
//	receives  *partitionlog.Recall (the cache), tick, ended, rechecked (errands)
//	sends     nothing: the cache wakes the readers
//
// It shares nothing with package tier but the connections to the bucket, so uploads delay no reader. What a
// reader waits for goes before what is read ahead. How many recalls there are is bounded by the room in the
// cache (partitionlog.PartCache), which also checks every byte before a reader sees it.
//
// A download that fails its checksum is tried again at once, twice. After that the readers
// get the error, which names bucket and object; clients hear KAFKA_STORAGE_ERROR and ask again. The
// failure is the node's Problem until the same bytes can be read, or no replica here needs them.
//
// It does not know who reads, or why. Imported by actors/broker.
package remotefetch
