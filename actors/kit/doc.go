// Package kit is the small actor library that the broker is written with: protoactor-go with stricter rules.
// Only the names that docs/use/embedding.md lists are part of the supported API. They include:
//
//   - [Ask] sends a request to an actor from ordinary code and waits for the response.
//   - [Address] identifies an actor, and [ErrStopped] and [ErrOutcomeUnknown] report that it is gone.
//   - [Clock] and [SetClock] control time in tests.
//   - [Faults] makes actors panic, stall or drop messages in tests.
//
// The rest is for the broker's actors; start with [Actor], [Spec], [Context] and [System]. The broker imports
// protoactor-go only here. kit uses that library's supervision tree, registry and lifecycle, and has its
// own mailbox, dispatcher, timers and death watch.
//
// # Terms
//
// A turn is one run of an actor's mailbox on a goroutine; the turns of one actor never overlap. An
// incarnation is one instance of an actor, from Started to Stopped. To refuse a request is to send its caller
// an error response because no actor will handle it (see [Request]).
//
// # Guarantees
//
//   - Messages from one sender to one receiver arrive in order, and at most once.
//   - A message to a live actor is never lost. A Call has exactly one outcome; see below.
//   - An Address refers to one incarnation. No message for an actor reaches its successor, unless it was sent
//     by name (Address.Child).
//   - An actor receives Started, messages, Stopping, Stopped, in this order. Lifecycle messages are never
//     batched and overtake queued messages. Only Stopped follows Stopping.
//   - A parent receives ChildFailed before Terminated. At Terminated the child and its descendants are gone,
//     its files are closed and its name is free.
//   - An actor that blocks forever delays only the actors that wait for it. If it has promised not to block
//     (Spec.Brief, Context.HandOff), it may delay two others by a quarter of a second. As many hanging
//     actors with Spec.Queued as there are CPUs may delay all such actors that long.
//   - A panic stops the actor completely, and never ends the process.
//   - Sending allocates nothing beyond the message. An idle actor costs about 1 KB and no goroutine.
//
// # A request is handled, or its sender is told
//
// A request that is sent as a [Call] belongs to the actor that has it, and [Address.Forward] passes it on.
// When that owner stops, panics or is fenced, its open calls fail at once with [ErrOutcomeUnknown], and its
// late replies are dropped. [ErrStopped] is only for a request that had no effect. kit also sweeps the
// deadlines. So an actor needs no timer for a request, and no code to answer its callers when it fails. An
// actor that depends on another's state uses [Context.Follow].
//
// For example, a connection proposes a batch to a Raft core, which appends it and then hangs. The watchdog
// replaces the core, and kit has the proposal refused. The write actor answers REQUEST_TIMED_OUT, the code
// for an unknown outcome, in that moment. The producer sends the batch again, and the new core finds it in
// its log.
//
// # Hazards of the library and what kit does about them
//
//	hazard in protoactor-go                             kit
//	a restart keeps address, mailbox and the message    a failed actor is stopped; the parent builds another
//	that failed is lost                                 one (Restarts); the message is refused
//	Stop drops queued messages silently                 refused, after the actor has handled Stopping
//	a stopping actor still gets messages                its mailbox is closed
//	a panic in Stopping leaves the actor for ever       recovered, logged, counted; the actor still ends
//	a PID is a name: it finds a later incarnation       an Address points to one incarnation's mailbox
//	a second Terminated removes a new child of the      only one comes: parents do not use the library's
//	old name from its parent                            Watch for their children
//	Watch of a stopping actor answers at once           kit's own watchers, told when the actor is gone
//	supervision is silent, restarts at the top          logged with the stack, counted, hook OnFailure
//	backoff linear in nanoseconds, never gives up      Restarts
//	a producer that panics fails the parent             New runs in the child's first turn
//	SetReceiveTimeout and Future race                   After and Every; Ask only outside actors
//	ReenterAfter, Stash                                 replies with tokens (Pending); kit.Stash
//	one message per turn                                Batched
//	unbounded mailboxes                                 Budget: memory is taken before a message is made
//	a goroutine and its stack for each wake-up          workers keep theirs
//	global metrics, its own log                         off; counters per kind on the Registerer given
//
// # Hangs
//
// With SystemConfig.HangAfter, an actor fails not only when it panics. It also fails when a turn stands still
// for longer than its [HangPolicy] allows, or when it is a [Waiter] whose wait does not advance. Its
// supervisor then receives ChildFailed with a [HangError]. Go cannot stop the goroutine, so the [Remedy] says
// how the turn is fenced, and whether a successor may start beside it. A replaced actor receives neither
// Stopping nor Stopped. The owner of the System acts on the hangs that remain in System.LongTurns.
//
// # Observing a running system
//
// System.Tree shows all live actors: what each one is doing, how many messages wait for it, why it last
// failed. With SlowAfter an actor that takes longer for one message is logged once, with its path and the
// type of the message, and counted, even if it never finishes. With Faults any actor can be made to panic,
// stall or fail without handling a message, before, in the middle of or after handling it: this is how the
// supervision above is tested. Without faults that costs one comparison with nil per message, and watching
// for slow actors costs two loads and two comparisons. In CPU profiles the label "actor" is the kind of actor
// whose turn it was, also for goroutines that it has started.
//
// # Inside another actor system
//
// Embedding.Props returns an actor tree that a host application spawns below any actor of its own protoactor
// system. The host sees a proxy actor that forwards messages to the root, and that stops or fails when the
// root does. So the host's supervisor decides what happens to a failed tree.
//
// # Rules
//
//  1. A message belongs to its receiver once it is sent. Data that several actors read is immutable.
//  2. A request carries a reply Address and a token that the response repeats. One that its receiver may
//     keep is sent as a Call. A request to a peer has a deadline and retries (Pending).
//  3. A request implements Request, and its Refuse only notifies the caller. A response implements Reply.
//  4. A turn does not block: no lock, no sleep, no network, no Ask, no Budget.Acquire. It may block on disk
//     only if the actor's card, the table in its package comment, says so.
//  5. A Context is used only in its actor's turns. I/O goroutines get Addresses.
//  6. An actor answers its kept requests in Stopping if they are no Calls, or if it knows their outcome.
//  7. Errors that the caller can handle are responses. Panics are for broken invariants.
//  8. An actor's name is its kind, a dash and an instance: conn-17. Kinds are few, because they label
//     metrics.
//
// # What it does not do
//
// It knows nothing of Kafka, Raft or storage, offers no remoting, persistence, routers or behaviour stacks,
// and has no state outside a System but the ids of fenced goroutines. Every package above protocol may import
// it.
package kit
