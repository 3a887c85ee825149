// Package fetch answers the fetch requests of one connection: sessions, reads within limits, long polls.
//
//	actor     fetch-<id>
//	parent    conn-<n>
//	children  none
//	owns      the waiting fetches of the connection, its waiters at partitions
//	on panic  stopped; the connection answers UNKNOWN_SERVER_ERROR, the next fetch makes a new actor
//	loses     nothing: the sessions are in Sessions, where the next actor finds them
//	mailbox   batched: many wake-ups cost one look
//	blocks    on disk, when a cold read looks up an index or checks a segment for the first time
//	receives  Read, Hurry, Finish, Reauthenticated, partition.Woken, recalled, expired
//	sends     Done to its parent, once per Read, and Waits before it; partition.Wait and Unwait to partitions
//
// One actor serves a connection for the connection's whole life, instead of one actor per waiting fetch. So
// the connection's produce requests do not wait for a slow disk. And the waiters at partitions outlive a
// single fetch (see watches), so that a long poll over a thousand quiet partitions costs no message at all.
//
//	a fetch    event                                 next
//	read       enough, an error, no patience         answered
//	read       too little                            waiting, with a waiter at every partition
//	waiting    woken, and now there is enough        answered
//	waiting    woken, still too little               waiting
//	waiting    expired, Hurry, Finish                answered with the records there are
//	either     nothing but records in the bucket     waiting until they are here, at most recallTime longer
//	                                                 than the client would; then a storage error
//
// Sessions follow KIP-227, limits KIP-74, epochs KIP-320, leader hints KIP-951, racks KIP-392: a leader sends
// a consumer to an in-sync replica in the consumer's rack, and followers serve the records that they have
// applied.
//
// It does not copy records: a response consists of pieces of segment files, which go from the page cache to
// the socket. Imported by actors/conn.
package fetch
