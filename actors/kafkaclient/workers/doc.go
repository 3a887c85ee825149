// Package workers is a member of a share group (KIP-932) that hands each record to one of a pool of actors.
//
//	actor     member
//	parent    the root actor of broker.Workers
//	children  worker-<n>, which runs the application's actor
//	owns      the membership, one share session for each leader, and the acquired records
//	on panic  rebuilt with the same member id, once all its children have stopped
//	loses     the acquired records: they are delivered again, without the rest of their pauses
//	mailbox   batched
//	blocks    never; a worker may
//	receives  Outcome, kafkaclient.Drain, kafkaclient.DescribeMember, kafkaclient.Continuation
//	sends     Job; kafkaclient.Joined, Drained, MemberStatus, MemberEvent and Stalled
//
// # Flow control
//
// A broker counts a delivery when a record is acquired, and the protocol cannot undo that. So the member
// acquires only what it will soon start: one record for each idle worker, and as many as the workers finish
// in prefetchTime. The fetches to all leaders share that number (KIP-1206). The member renews the locks of
// waiting and running records (KIP-1222), and a drain finishes both.
//
// # Retries
//
// A broker delivers a released record again at once, and counts the deliveries. So the member keeps the lock
// of a failed record for a pause, without the record's content, and releases it only then. The pauses of a
// record add up to RetryPeriod, whatever the group's delivery limit is. Paused records count towards the
// broker's limit of records in flight, so the rest of a long partition keeps all its deliveries during an
// outage. While other jobs succeed, default pauses end when they hold up the partition; see window.
//
// Each stop and each lost lock costs a delivery too, so an outage must not use them up. When outageRecords
// records have failed and none has succeeded since, the member keeps their content as well, and repeats their
// jobs within the same delivery. After RetryPeriod, the remaining deliveries follow with the shortest pause.
// With a delivery limit that was set, a delivery has only one attempt; see mayRepeat and deferLastAttempt.
//
// The broker of a work queue delays a released record itself, without a lock. There the member releases a
// failed record at once, and none of this applies, unless the program has chosen its pauses; see queue.go.
//
// # Failures
//
// Each failed attempt and each record that is given up is reported to the parent as a MemberEvent.
//
//	failure                             handling
//	a worker responds with Retry        its record is released after a pause
//	a worker panics or stops            the same, and the worker is replaced after a backoff
//	the same, before it got its Job     the record goes to another worker, and uses up no delivery
//	a job exceeds JobTimeout            its record is released after a pause, and the worker is replaced
//	a batch cannot be decoded           its records are released after a pause
//	any of these at the last delivery   the record is given up, unless it came early; see repeatsUntil
//	a session or its leader is lost     its records are delivered again; a pause goes on if this member gets
//	                                    the record; lost outcomes are logged
//	the group cannot be configured      the member does not join, reports the cause, and tries again
//
// This package is not part of the supported API, except for the types that have an alias in actors/broker.
package workers
