// Package share serves the ShareFetch and ShareAcknowledge requests of one connection (KIP-932). It keeps the
// share sessions, acquires records from the share-partitions that this broker leads, and forwards
// acknowledgements to them.
//
//	actor     share-<id>
//	parent    conn-<n>
//	children  none
//	owns      the share sessions of the connection, and the request in progress
//	on panic  stopped; the connection responds with SHARE_SESSION_NOT_FOUND, and clients open new sessions
//	loses     the sessions: the records that their share consumers have acquired are released
//	mailbox   one by one
//	blocks    on disk, for the batch headers by which it counts the records of a response
//	receives  Request, sharepartition.Acquired, sharepartition.Ready, sharepartition.Acknowledged, expired,
//	          fetch.Hurry, fetch.Finish, fetch.Reauthenticated
//	sends     fetch.Done or request.Done to its parent, once per Request, and fetch.Waits and
//	          SessionChanged before it; sharepartition.Acquire, Acknowledge, Pass and Leave to
//	          share-partitions
//
// Requests are served one at a time, as in Kafka. A request that is waiting for records completes as soon as
// the next request arrives.
//
//	a ShareFetch  event                        next
//	acquiring     records, limits not reached  acquiring from the next partition
//	acquiring     enough records, an error     completed, once its acknowledgements are durable
//	acquiring     no partition has records     waiting; completed if it carried acknowledgements
//	waiting       Ready                        acquiring from that partition
//	waiting       expired, Hurry, Finish       completed without records
//
// A share-partition that had no records is not asked again until it sends Ready, so an idle share consumer
// costs no messages. Partitions are served round-robin, starting after the one that last returned records.
// MinBytes is met if one partition has that many bytes, or if the sizes that all partitions have reported add
// up to it.
//
// Records are not copied: like a Fetch response, the response refers to regions of segment files. Only the
// jobs of a work queue are, since they are a few records from each of many batches. The actor is spawned
// by actors/frontend/conn.
//
// This package is not part of the supported API.
package share
