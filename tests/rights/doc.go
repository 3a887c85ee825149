// Package rights checks that clients need exactly the permissions that Kafka documents. It asks for
// everything in each API and version, as a client that may do all but one thing, and as one that may do only
// that. It has only tests; nothing imports it.
//
//	file            contains
//	table_test      a line for each use of an API, with the permissions that it needs
//	requests_test   what requests say beside the names of things
//	members_test    the same for groups and transactions
//	states_test     the same for the state of share groups
//	shares_test     the same for share groups
//	streams_test    the same for streams groups
//	rights_test     asks with and without each permission; finds APIs without a line
//	needs_test      permissions as words and as ACLs
//	scene_test      a topic, a group and a producer for one line, and what an administrator sees of them
//	fill_test       a request about the things of a scene, made from the fields that it has
//	roles_test      members of roles and acl explain, which are tagged fields of the ACL APIs
//	bench_test      the CPU time that authorization adds to a produce request
//	tokens_test     delegation tokens, for which clients log in, and which have owners
//	hidden_test     topics that assignments and answers about groups must not show
//	routes_test     a line for each route of the admin API, with its permission
//	console_test    a line for each route and form of the console
//	logins_test     the credentials of the HTTP listener, proxies, the audit log, and nodes without a quorum
//	http_test       a node with an HTTP listener, and requests to it
//	node_test       a node in this process, in virtual time, with a client and an administrator
//
// A new API, HTTP route or form of the console needs a line, or the test says so.
//
// The permissions of APIs are those of the table "Operations and Resources on Protocols" in Kafka's
// documentation. Where Kafka's code does something else, that counts, and the line says so.
package rights
