// Package console connects the users of the web console to the cluster as Kafka clients, each with their own
// principal. The HTML pages are in package pages.
//
//	actor     console
//	parent    broker
//	children  conn-<n>, one for each connection of a console user to this node
//	          search-<n>, one for each step of a search for records
//	owns      those connections, and the tunnels from the consoles of other nodes
//	on panic  rebuilt by the broker; the connections close, and the pages retry
//	loses     requests of console users that are in flight
//	mailbox   one by one
//	blocks    never
//	receives  Enter, Search, link.Incoming, link.Noticed, tunnelEnded
//	sends     link.Answer; search.Found when the search queue is full
//
// # Connections
//
// A page reads and changes the cluster through an ordinary Kafka client (franz-go) in this process. Host.Dial
// returns one end of an in-memory connection, and the connection actor of package conn serves the other end.
// ACLs, quotas, memory limits, auditing and response ordering are therefore those of any client, and are not
// implemented twice. The principal comes with the connection, as with a client certificate, so the SASL and
// TLS settings of the listeners do not matter.
//
//	page ── franz-go ──┬─ Dial, this node ────────────────────────────► conn-<n>
//	                   └─ Dial, another ─► relay ─ link.Call ─► tunnel ─► conn-<n> there
//
// The listeners of other nodes may be unreachable from here, or require a password that the console does not
// keep. Clients of the listener image.Inside therefore get pseudo-addresses such as node-3:1, which only Dial
// understands, and their requests to other nodes travel over the trusted peer links. A relay has one request
// in flight at a time, which preserves the order. franz-go uses separate connections for requests that may
// take long.
//
// Host.Routes reaches the admin API of every node (package admin), whose route table authorizes the user.
//
// # Authentication
//
// LogIn verifies a password as SASL/PLAIN does, in the same queue, and does not keep it. A login is valid
// until the password changes on any node, which Entry.Seal detects. SignOn completes an OIDC single sign-on,
// which is valid until the ID token expires. If no listener authenticates and there is neither single sign-on
// nor ACLs, Host.Open is true and the pages serve only local browsers.
//
// # Wire format between nodes
//
//	call    version 1 | kind | number of the connection, 8 bytes | principal | address | body
//	        version 2 has the person's groups before the body: a text for each, then an empty text
//	kind    1  a request of Kafka without its length; the answer is the response without its length
//	        2  the connection has ended (a notice)
//	        3  a step of a search: search.Query and search.Found as JSON
//
// Each text is prefixed with its length as a varint.
//
// # Bounds
//
//	what                           bound             at the bound
//	a request or a response        maxFrameBytes     the connection is closed
//	the wait for a response        responseTimeout   the connection is closed
//	a tunnel without requests      idleTimeout       the serving node closes it
//	tunnels from other nodes       maxTunnels        further ones are refused
//	concurrent search steps        maxSearches       up to maxWaiting wait, further ones are refused
//
// The package has no pages and keeps no sessions. It is imported by actors/broker and pages. Host, Pages and
// the types that they expose are supported, because broker.Options.Pages uses them. The rest of this package
// is not part of the supported API.
package console
