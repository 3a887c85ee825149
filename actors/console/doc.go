// Package console lets people who look at the console act as clients of Kafka, each as who has logged in. It
// has the way in; the pages are in package pages below it.
//
//	actor     console
//	parent    broker
//	children  conn-<n>, one for each connection of a person to this node
//	          search-<n>, one for each step of a search for records
//	owns      those connections, and the ends of those that people have from other nodes
//	on panic  rebuilt by the broker; connections of people end, and their pages ask again
//	loses     requests of people that are under way
//	mailbox   one by one
//	blocks    never
//	receives  Enter, Search, link.Incoming, link.Noticed, tunnelEnded
//	sends     link.Answer; search.Found when too many search
//
// # One way in
//
// A page gets what it shows, and does what it does, by an ordinary Kafka client (franz-go) in this process.
// Its connections have no port: Host.Dial returns one end of a connection in memory, and the other end is
// served by the actor that serves sockets, package conn. So permissions, quotas, the memory that requests may
// take, the audit and the order of answers are those of every client, and nothing is checked a second time.
// The principal is given with the connection, like that of a certificate. Therefore it does not matter what
// the listeners want: logins, TLS or certificates.
//
//	page ── franz-go ──┬─ Dial, this node ────────────────────────────► conn-<n>
//	                   └─ Dial, another ─► relay ─ link.Call ─► tunnel ─► conn-<n> there
//
// Addresses of listeners may not be reachable from here, or want a password that nobody keeps. So clients of
// the listener image.Inside are told names such as node-3:1, which only Dial understands, and requests to
// other nodes go over the links, which nodes have anyway and trust. A relay sends one request at a time and
// waits for the answer: that keeps the order, and franz-go has further connections for what may take long.
//
// Host.Routes asks the HTTP listener of every node for its status, tree and changes, see package admin. Its
// route table decides what the person may do.
//
// # Who somebody is
//
// LogIn checks a password as SASL/PLAIN does, in the same queue, and keeps none. A login holds while the user
// has the same password: Entry.Seal changes with it, also on other nodes. SignOn completes a single sign-on,
// which holds until the ID token expires. Without logins on any listener, single sign-on and ACLs there is
// nothing to log in to: Host.Open is true, and pages are for this machine only.
//
// # Over the link
//
//	call    version 1 | kind | number of the connection, 8 bytes | principal | address | body
//	        version 2 has the person's groups before the body: a text for each, then an empty text
//	kind    1  a request of Kafka without its length; the answer is the response without its length
//	        2  the connection has ended (a notice)
//	        3  a step of a search: search.Query and search.Found as JSON
//
// Texts have their length before them, as a varint.
//
// # Bounds
//
//	what                              bound          what happens there
//	a request, an answer              mostBytes      the connection ends
//	time for an answer                answerTime     the same
//	a connection without requests     idleTime       the other node ends it
//	connections from other nodes      mostTunnels    further ones are refused
//	steps of searches at once         mostSearches   up to mostWaiting wait, further ones are refused
//
// It knows no pages and no APIs, and keeps no sessions. Imported by actors/broker and pages.
package console
