// Package tunnel gives Kafka clients in a node's own process a net.Conn to any node, without a Kafka port.
// These clients are the embedding program and the console.
//
//	actor     tunnel
//	parent    broker
//	children  conn-<n>, one for each such connection to this node
//	owns      those connections
//	on panic  rebuilt by the broker; the connections close, and their clients connect again
//	loses     requests that are in flight
//	mailbox   one by one
//	blocks    never
//	receives  Enter, listener.Open, listener.Drain, link.Incoming, link.Noticed, relayEnded, drainExpired
//	sends     Entered, listener.Drained, conn.Drain, link.Answer
//
// # Connections
//
// Dialer.Dial returns one end of an in-memory connection, and the connection actor of package conn serves the
// other end. ACLs, quotas, memory limits, auditing and response ordering are therefore those of any client.
// The principal comes with the connection, as with a client certificate, and nodes trust each other to name
// it. The SASL and TLS settings of the listeners do not matter.
//
//	franz-go ──┬─ Dial, this node ───────────────────────────────► conn-<n>
//	           └─ Dial, another ─► link.Peers.Tunnel ─► Accept ──► conn-<n> there
//
// Metadata responses on these connections have pseudo-addresses such as node-3:1, which only Dial
// understands. A tunnel carries bytes in order and with flow control, as TCP does, and ends with its link.
//
// The embedding program is served once the node serves. The console is served earlier too, because it has to
// show a node that cannot finish its start. A controlled shutdown drains the connections.
//
// # Transports without tunnels
//
// A link.Transport has no tunnels. Over one, a relay sends each request as a link.Call to
// link.ServiceConsole, one at a time. All relayed connections count as those of the console.
//
// # Wire format between nodes
//
//	call    version 1 | kind | number of the connection, 8 bytes | principal | address | body
//	        version 2 has the client's groups before the body: a text for each, then an empty text
//	kind    1  a relayed request of Kafka without its length; the answer is the response without its length
//	        2  the relayed connection has ended (a notice)
//	        3  a step of a console's search: search.Query and search.Found as JSON
//	        4  the header of a tunnel; the body is the name of the listener
//	        5  a read of the node's history, in the format of package history
//
// Each text is prefixed with its length as a varint.
//
// # Bounds
//
//	what                                   bound                    at the bound
//	connections to this node               Options.MaxConnections   further ones are refused
//	unread bytes of a tunnel               see package link         the writer waits
//	a relayed request or response          maxFrameBytes            the connection is closed
//	the wait for a relayed response        responseTimeout          the connection is closed
//	a relayed connection without requests  idleTimeout              the serving node closes it
//
// The package authenticates nobody. It is imported by actors/broker, actors/console and its history. This
// package is not part of the supported API.
package tunnel
