// Package conn is one client connection: it reads requests, has them handled, and sends the replies in
// request order.
//
//	actor     conn-<n>
//	parent    listener-<name>
//	children  write-<id>, one per produce request that waits for its partitions
//	          fetch-<id>, one as soon as the client fetches; it answers all fetches of the connection
//	          share-<id>, the same for workers of share groups
//	          call-<id>, one per other request that cannot be answered at once
//	owns      the socket, the reply slots, the share of the broker's memory budget that its requests hold
//	on panic  stopped: the socket closes, its requests end, their memory is given back
//	loses     the connection; what was proposed is committed all the same, and the client retries
//	mailbox   batched: the replies of a turn leave in one write
//	blocks    never
//	receives  identified, received, refused, gaveUp, readEnded, flushed, produce.Verified, produce.Done,
//	          fetch.Waits, fetch.Done, request.Done, Drain, patienceEnded, CheckCredential, kill
//	sends     group.Propose to partitions, fetch.Read, Hurry and Finish to its fetch actor, share.Request to
//	          the one for share groups, fetch.Reauthenticated to both
//
// # The way of a request
//
//	reader ── received ──► begin ──┬─► answered in the turn ───────────────┐
//	(budget, memory, decoding)     ├─► write actor, proposals in order ────┤
//	                               ├─► fetch actor ────────────────────────┼─► slot ──► writer
//	                               └─► call actor ─────────────────────────┘  (in order)
//
// Before that the reader makes the TLS handshake, if the Door of the listener has TLS, and lets the client
// log in, if it has logins: see gate. Both may take long and keep nobody waiting but this client. The actor
// gets only answers and the client's name.
//
// Requests are pipelined: the next one begins while the one before is still being answered, as long as the
// client cannot notice a difference (order.go). Replies leave in order because each request gets its slot
// before any work on it begins. A produce request also waits while the one before it is being verified with a
// transaction coordinator.
//
// # Bounds
//
//	what                           bound                           what happens there
//	size of a request              MaxRequestBytes                 the connection closes
//	memory of unanswered requests  Shared.Budget, MaxHeldBytes     the reader waits; TCP slows the client down
//	memory of large answers, and   half of Shared.Budget beside    the same; small requests and
//	of large requests but Produce  it                              produce requests do not wait
//	memory of one answer           MaxAnswerBytes                  the connection closes
//	socket buffers                 SocketBytes in each direction   TCP slows the client down
//	requests whose replies have    MaxInFlight                     the reader waits
//	not left
//	replies that wait in memory    MaxQueuedBytes                  requests are read, but not begun
//	size of a request, and time,   64 KiB, MaxLogin                the connection closes
//	before the login
//	memory of strangers' requests  4 KiB each, and a 16th of       the reader waits
//	                               Shared.Budget beside it
//	TLS handshakes that lead to    login.Book.AwaitHandshake       the reader waits, or the connection
//	no login                                                       closes
//	use of what quotas limit       Env.Quotas                      the reader waits, see throttle.go
//	time without a request         MaxIdle                         the connection closes
//	time without progress          MaxStall, MaxWriteStall         the connection closes
//	wait of a half-read request    MaxBudgetWait                   the same
//	for memory
//	time to read a reply that      MaxWriteStall                   the same; the segments leave the disk,
//	holds deleted segments, or                                     and the memory is free
//	memory that others wait for
//
// So a client that announces much and sends little, sends without end, or never reads, slows down only
// itself.
//
// # Goroutines
//
// The reader lives as long as the connection. The writer lives for one flush of the replies that are ready,
// so that an idle connection has no second stack. Both recover from their own panics and tell the actor,
// which stops only after they have ended. A simulated socket runs them itself, see runner. With TLS both
// write to the same wire.
//
// # What it does not do
//
// It knows no API except the few that it treats specially (ApiVersions, Produce, Fetch), keeps no partition
// state and does not check permissions. Imported by actors/listener and actors/broker.
package conn
