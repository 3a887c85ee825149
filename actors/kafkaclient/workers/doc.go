// Package workers is a member of a share group (KIP-932) that hands each record to one of a pool of actors.
//
//	actor     member
//	parent    the root actor of broker.Workers
//	children  worker-<n>, which runs the application's actor
//	owns      the membership, one share session for each leader, and the acquired records
//	on panic  rebuilt with the same member id, once all its children have stopped
//	loses     the acquired records: they are delivered again
//	mailbox   batched
//	blocks    never; a worker may
//	receives  Outcome, kafkaclient.Drain, kafkaclient.Continuation
//	sends     Job; kafkaclient.Joined, kafkaclient.Drained
//
// # Flow control
//
// A broker counts a delivery when a record is acquired, and the protocol cannot undo that. So the member
// acquires only what it will soon start: one record for each idle worker, and as many as the workers finish
// in prefetchTime. The fetches to all leaders share that number (KIP-1206). The member renews the locks of
// waiting and running records (KIP-1222), and a drain finishes both.
//
// # Failures
//
//	failure                             handling
//	a worker panics or stops            its record is released, and it is replaced after a backoff
//	the same, before it got its Job     the record goes to another worker, and uses up no delivery
//	a job exceeds JobTimeout            its record is released, and the worker is stopped and replaced
//	a session or its leader is lost     its records are delivered again; lost outcomes are logged
//	a batch cannot be decoded           its records are released, and the error is logged
//	the group cannot be configured      the member does not join, reports the cause, and tries again
//
// This package is not part of the supported API, except for the types that actors/broker exposes.
package workers
