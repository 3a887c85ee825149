// Package conn serves one Kafka client connection: it reads requests, has them handled, and sends the
// replies in request order.
//
//	actor     conn-<n>
//	parent    listener-<name>
//	children  write-<id>, one per produce request that waits for its partitions; an idle one takes the next
//	          fetch-<id>, one as soon as the client fetches; it answers all fetches of the connection
//	          share-<id>, the same for share consumers (KIP-932)
//	          call-<id>, one per other request that cannot be answered at once
//	owns      the socket, the reply slots, the share of the broker's memory budget that its requests hold
//	on panic  stopped: the socket closes, its requests end, their memory is given back
//	loses     the connection; what was proposed is committed all the same, and the client retries
//	mailbox   batched: the replies of a turn leave in one write
//	blocks    never
//	receives  authenticated, received, authFailed, authAbandoned, readEnded, flushed, produce.Verified,
//	          produce.Done, fetch.Waits, fetch.Done, request.Done, Drain, closeDeadline, CheckCredential, kill,
//	          request.Abandon, delayOver, checkDelays, share.SessionChanged,
//	          checkOffsets, interbroker.Answered, produce.Sweep
//	sends     group.Propose to partitions, fetch.Read, Hurry and Finish to its fetch actor, share.Request to
//	          the one for share groups, fetch.Reauthenticated to both, interbroker.Ask (awaited_offsets.go)
//
// # The request path
//
//	reader ── received ──► begin ──┬─► answered in the turn ───────────────┐
//	(budget, memory, decoding)     ├─► write actor, proposals in order ────┤
//	                               ├─► fetch actor ────────────────────────┼─► slot ──► writer
//	                               └─► call actor ─────────────────────────┘  (in order)
//
// Before the first request, the reader performs the TLS handshake and the SASL authentication, if the
// ListenerConfig has them. sasl_authenticator.go has the SASL state machine, and actors/login the
// mechanisms. Both steps may be slow, and block only this client. The actor receives only the encoded SASL
// responses and the client's identity.
//
// Requests are pipelined: the next one begins while the one before is still being answered, as long as the
// client cannot notice a difference (pipelining.go). Replies leave in order because each request gets its
// slot before any work on it begins. A produce request also waits while the one before it is being verified
// with a transaction coordinator.
//
// # Parts
//
// Actor has the socket and its phase, and passes each request to its handler. It holds these parts by value:
//
//	pipeline         pipelining.go        the requests from their arrival until their replies are sent
//	produceQueue     produce.go           the produce requests that wait for a verification
//	children         actor.go             the actors that answer requests
//	gracefulClose    lifecycle.go         the deadline of draining and lingering
//	credential       revocation.go        the validity of the client's authentication
//	redirect         redirect.go          whether the client has to go to another node
//	connectionOrder  connection_order.go  the age of the connection, for transactions
//	awaitedOffsets   awaited_offsets.go   the offsets that a transaction has announced
//	injection        injected_faults.go   the delays and closes of injected faults
//
// # Bounds
//
//	what                           bound                           at the bound
//	size of a request              MaxRequestBytes                 the connection closes
//	memory of unanswered requests  Shared.Budget, MaxHeldBytes     the reader waits; TCP slows the client down
//	memory of large produce        ProduceBurst × MaxHeldBytes,    the same
//	requests of a connection       while half the budget is free
//	memory of large answers, and   half of Shared.Budget beside    the same; small requests and
//	of large requests but Produce  it                              produce requests do not wait
//	memory of one answer           MaxAnswerBytes                  the connection closes
//	socket buffers                 SocketBytes in each direction   TCP slows the client down
//	requests whose replies have    MaxInFlight                     the reader waits
//	not been sent
//	replies that wait in memory    MaxQueuedBytes                  requests are read, but not begun
//	size of a request, and time,   64 KiB, MaxLogin                the connection closes
//	before authentication
//	memory before authentication   4 KiB each, and a 16th of       the reader waits
//	                               Shared.Budget beside it
//	TLS handshakes that lead to    AwaitHandshake of login         the reader waits, or the connection
//	no authentication                                              closes
//	TLS handshakes at once         half of the CPUs                the reader waits, up to MaxLogin
//	client quotas                  Env.Quotas                      the reader waits, see throttle.go
//	time without a request         MaxIdle                         the connection closes
//	time without progress          MaxStall, MaxWriteStall         the connection closes
//	wait of a half-read request    MaxBudgetWait                   the same
//	for memory
//	time to read a reply that      MaxWriteStall                   the same; the segments leave the disk,
//	holds deleted segments, or                                     and the memory is free
//	memory that others wait for
//
// So a client that announces a large request and sends little of it, sends without end, or never reads,
// slows down only itself.
//
// # Failures
//
// A connection or child that hangs is replaced, which for the client is the same as a panic (hangs.go). The
// connection answers in the place of a child that has failed.
//
// # Injected faults
//
// While a fault of Shared.Faults is armed, begin asks package requestfault whether it hits the request
// (injected_faults.go). A delayed request stays parked and a delayed reply stays in its slot, so both keep
// their place in the order and their share of the bounds above.
//
// # Goroutines
//
// The reader lives as long as the connection. The writer lives for one flush of the replies that are ready,
// so that an idle connection has no second stack. Both recover from their own panics and tell the actor,
// which stops only after they have ended. A simulated socket runs them itself, see runner. With TLS both
// write to the same tlsTransport.
//
// # What it does not do
//
// The package knows no API except the few that it treats specially (ApiVersions, Produce, Fetch), keeps no
// partition state and does not check permissions. Imported by actors/frontend/listener and actors/broker.
//
// This package is not part of the supported API.
package conn
