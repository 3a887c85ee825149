// Package listener accepts client connections at one address and limits their number.
//
//	actor     listener-<name>
//	parent    broker
//	children  conn-<n>, one per connection
//	owns      the listening socket; the number of connections, in all and per client host
//	on panic  stopped with all its connections; the broker restarts it with a growing backoff
//	loses     its connections: clients connect again
//	mailbox   one by one
//	blocks    never; binding an address is immediate
//	receives  Open, accepted, acceptFailed, acceptEnded, Drain, drainExpired, pollDue
//	sends     Bound to Options.Events, Drained, conn.Drain and conn.CheckCredential to the connections
//
// The accept loop is a goroutine of its own. It refuses connections above the total limit itself. After a
// failed accept it pauses for 5 ms to 1 s instead of spinning.
//
// The listener neither reads from sockets nor knows the Kafka protocol; actors/frontend/conn does. Imported
// by actors/broker.
//
// This package is not part of the supported API.
package listener
