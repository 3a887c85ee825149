// Package fetch serves the Fetch requests of one connection, with fetch sessions, size limits and long
// polling.
//
//	actor     fetch-<id>
//	parent    conn-<n>
//	children  none
//	owns      the delayed fetches of the connection, and its waiters at partitions
//	on panic  stopped; the connection responds with a retriable error, and the next fetch spawns a new actor
//	loses     nothing: the sessions are in Sessions, where the next actor finds them
//	mailbox   batched, so that many wake-ups cause only one read
//	blocks    on disk, to read and verify records; after maxReadTime a fetch answers with what it has
//	receives  Read, Hurry, Finish, Reauthenticated, partition.Woken, remoteFetched, slotGranted, expired,
//	          partitionsChanged
//	sends     Done to its parent, once per Read, and Waits before it; partition.Wait and Unwait to partitions
//
// Fetches run outside the connection's actor, so that Produce requests do not wait for a slow disk. One actor
// serves all fetches of a connection. Its waiters at partitions outlive a single fetch (see watches), and a
// session keeps a list of the partitions that have changed (idle_partitions.go). So a thousand idle
// partitions cost a fetch neither a message nor a look.
//
//	a fetch  event                                    next
//	read     MinBytes reached, an error, MaxWait 0    completed
//	read     maxReadTime is over, and it has records  completed
//	read     fewer than MinBytes                      delayed, with a waiter at every partition
//	delayed  woken, MinBytes reached                  completed
//	delayed  woken, still fewer than MinBytes         delayed
//	delayed  expired, Hurry, Finish                   completed with the available records
//	either   all records are in tiered storage        delayed until the remote fetch ends; a storage error
//	                                                  after MaxWait plus remoteFetchTimeout
//	either   far behind, and other fetches have all   delayed for one, until MaxWait; see catch_up.go
//	         slots
//
// The package implements fetch sessions (KIP-227), response size limits (KIP-74), leader epoch checks
// (KIP-320), leader hints (KIP-951) and fetching from followers (KIP-392). For the last, the leader directs a
// consumer to a member of the ISR in the consumer's rack, and followers serve the records that they have
// applied.
//
// A response refers to regions of the log. Large batches go from the page cache to the socket, and small ones
// from the buffers in which they were verified, like all batches that have just arrived. The actor is spawned
// by actors/frontend/conn.
//
// This package is not part of the supported API.
package fetch
