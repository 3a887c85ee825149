// Package pull reads a partition for an actor of the same process, once (Fetch) or continuously (Watch).
//
//	actor     pull-<id>
//	parent    local
//	children  fetch-1
//	owns      one Fetch, or one Watch with its next offset
//	on panic  stopped; local tells the caller
//	loses     nothing: the caller knows which records it has
//	mailbox   one by one
//	blocks    on disk, when the records are not in the page cache
//	receives  fetch.Done, Next, End, expired
//	sends     Fetched or Arrived to the caller; fetch.Read to its child
//
// A pull actor reads through a fetch actor, as a client connection does, so limits, checks, long polls and
// the visibility of records are the same as for any client. The fetch response refers to regions of segment
// files. The pull actor reads and decodes them, and the caller owns the resulting records.
//
//	state     event                         next
//	reading   records, or an error          answered; a Watch waits for Next, unless it was an error
//	reading   nothing came (Watch)          reading, from the same offset
//	waiting   Next                          reading
//	waiting   nextTimeout is over           the watch ends with an error
//	any       the caller is gone (Watch)    the watch ends
//	any       End                           the same, without a message
//
// A Watch never has more than one unanswered Arrived, so a slow caller is not flooded with records. It is
// a stream of replies and so no kit.Call, which has one: local tells the caller if its pull actor fails.
//
// Requests are not forwarded: it is an error if another node leads the partition.
//
// It is imported by actors/local, localactor and actors/broker. This package is not part of the supported
// API, except for the types that have an alias in actors/broker.
package pull
