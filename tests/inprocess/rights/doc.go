// Package rights tests authorization: clients must need exactly the permissions that Kafka documents. For
// each API and version, the tests send a request as a principal that has every permission except a required
// one, and as a principal that has only what is required.
//
//	file            contains
//	table_test      a line for each use of an API, with the permissions that it needs
//	requests_test   the request fields other than resource names
//	members_test    the same for groups and transactions
//	states_test     the same for the state of share groups
//	shares_test     the same for share groups
//	streams_test    the same for streams groups
//	rights_test     sends requests with and without each permission; finds APIs without a line
//	needs_test      permissions as words and as ACLs
//	scene_test      a topic, a group and a producer for one line, and what an administrator sees of them
//	fill_test       fills the fields of a request with the resource names of a scene
//	roles_test      members of roles and acl explain, which are tagged fields of the ACL APIs
//	bench_test      the CPU time that authorization and schema validation add to a produce request
//	registry_test   the logins of the schema registry, and a line for each route with its permission
//	validation_test the records that a topic with schema validation accepts, on every way into the broker
//	tokens_test     delegation tokens, their owners, and the authentication that they require
//	hidden_test     topics that assignments and responses about groups must not show
//	routes_test     a line for each route of the admin API, with its permission
//	console_test    a line for each route and form of the console
//	logins_test     the credentials of the HTTP listener, proxies, the audit log, and nodes without a quorum
//	listeners_test  every listener, route and API without credentials, and the reasons for the public ones
//	tenants_test    each API for a member and an admin of a tenant, on its names and on those of another
//	tenant_web_test the same for each route of the admin API, the registry and the console
//	http_test       a node with an HTTP listener, and requests to it
//	node_test       a node in this process, in virtual time, with a client and an administrator
//
// The tests fail if an API, listener, HTTP route or console form has no line in its table.
//
// The required permissions come from the table "Operations and Resources on Protocols" in Kafka's
// documentation. Where Kafka's code differs from that table, the code wins, and the line notes the
// difference.
//
// This package is not part of the supported API.
package rights
