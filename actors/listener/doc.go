// Package listener accepts client connections at one address and limits their number.
//
//	actor     listener-<name>
//	parent    broker
//	children  conn-<n>, one per connection
//	owns      the listening socket; the number of connections, in all and per client host
//	on panic  stopped with all its connections; the broker builds it anew with growing back-off
//	loses     its connections: clients connect again
//	mailbox   one by one
//	blocks    never; binding an address is immediate
//	receives  Open, accepted, acceptFailed, acceptEnded, Drain, drainExpired, pollDue
//	sends     Bound to Options.Events, Drained, conn.Drain and conn.CheckCredential to the connections
//
// The accept loop is a goroutine of its own. It refuses connections above the total limit itself. After a
// failed accept it pauses for 5 ms to 1 s instead of spinning.
//
// It neither reads from a socket nor knows the protocol. Imported by actors/broker.
package listener
