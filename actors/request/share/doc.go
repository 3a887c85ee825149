// Package share answers the ShareFetch and ShareAcknowledge requests of one connection (KIP-932): the share
// sessions of its clients, records from the partitions that are led here, acknowledgements.
//
//	actor     share-<id>
//	parent    conn-<n>
//	children  none
//	owns      the share sessions of the connection, and the request that is being answered
//	on panic  stopped; the connection answers UNKNOWN_SERVER_ERROR, and clients open new sessions
//	loses     the sessions: what their workers have in hand is released
//	mailbox   one by one
//	blocks    never
//	receives  Request, handout.Acquired, handout.Ready, handout.Acknowledged, expired, fetch.Hurry,
//	          fetch.Finish, fetch.Reauthenticated
//	sends     fetch.Done or request.Done to its parent, once per Request, and fetch.Waits before it;
//	          handout.Acquire, Acknowledge, Pass and Leave to share-partitions
//
// Requests are answered one after the other, as Kafka does. One that waits for records is answered at once
// when the next one arrives.
//
//	a ShareFetch  event                                        next
//	asking        records, and there is room for more          asking the next partition
//	asking        enough records, an error                     answered, once its acknowledgements are durable
//	asking        nobody has records                           waiting; answered if it brought acknowledgements
//	waiting       Ready                                        asking that partition
//	waiting       expired, Hurry, Finish                       answered without records
//
// A partition that had nothing is not asked again before it says Ready, so a worker without work costs no
// message. Partitions take turns: the one behind that which gave records last is asked first. MinBytes counts
// what single partitions have, and what all of them have told.
//
// Records are not copied: a response consists of pieces of segment files, as that of a fetch does. Imported
// by actors/conn.
package share
