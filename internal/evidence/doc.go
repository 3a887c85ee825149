// Package evidence defines what nodes tell about the consumers of a group beyond the Kafka protocol, so that
// internal/adminclient/groups can say why the group does not advance.
//
// A Query and its Report travel as JSON in a tagged field (KIP-482) of a DescribeGroups request that names no
// groups. A server that does not know the field returns an empty response without it. Fields may be added to
// both types, and none may change its meaning. Times are ages, so the clocks of nodes need not agree.
//
// A caller asks twice. The coordinator of a group has its History, which names its clients. Every node then
// reports what those clients fetch there, and what it has denied or throttled.
//
// The package is pure, and is imported by the group coordinator, the request handlers and the admin client.
//
// This package is not part of the supported API.
package evidence
