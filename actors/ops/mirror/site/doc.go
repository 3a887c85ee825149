// Package site has the requests that the actors of a mirror send to its two clusters. Source talks to the
// other cluster over Kafka's protocol, from Kafka 2.1 on. Local talks to the brokers and the controller of
// this one. Their methods are steps; see package steps.
//
//	credentials.go  the file that binds each credential of a node to its hosts
//	dialer.go       the connections to a source
//	source.go       the topics of the source, with their configs
//	access.go       its ACLs and users
//	offsets.go      the ends of partitions in either cluster
//	groups.go       the groups of either cluster, with their committed offsets
//	coordinators.go whether all group coordinators of the source answer
//	local.go        changes of the metadata, and calls of other nodes
//
// The package decides nothing and retries nothing. It is imported by the packages of actors/ops/mirror and by
// actors/broker.
//
// This package is not part of the supported API.
package site
