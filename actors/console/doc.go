// Package console connects the users of the web console to the cluster as Kafka clients, each with their own
// principal. The HTML pages are in package pages.
//
//	actor     console
//	parent    broker
//	children  search-<n>, one for each step of a search for records
//	owns      the queue of those steps
//	on panic  rebuilt by the broker; the pages retry
//	loses     the steps that run or wait
//	mailbox   one by one
//	blocks    never
//	receives  tunnel.Enter, Search, history.Read, link.Incoming, link.Noticed
//	sends     link.Answer; search.Found when the search queue is full; the rest goes on to history or tunnel
//
// # Connections
//
// A page reads and changes the cluster through an ordinary Kafka client (franz-go) in this process. Host.Dial
// connects it to any node through package tunnel, which also has the format of the calls between nodes.
//
// Host.Routes reaches the admin API of every node (package admin), whose route table authorizes the user.
// History reads the time series that the nodes keep (package history).
// Registry reaches the schema registry: the built-in one as the user, or an external one.
//
// # Authentication
//
// LogIn verifies a password as SASL/PLAIN does, in the same queue, and does not keep it. A login is valid
// until the password changes on any node, which Entry.Seal detects. SignOn completes an OIDC single sign-on,
// which is valid until the ID token expires. If no listener authenticates and there is neither single sign-on
// nor ACLs, Host.IsOpen is true and the pages serve only local browsers.
//
// # Bounds
//
//	what                           bound             at the bound
//	concurrent search steps        maxSearches       up to maxWaiting wait, further ones are refused
//
// The package has no pages and keeps no sessions. It is imported by actors/broker and pages.
//
// This package is not part of the supported API.
package console
