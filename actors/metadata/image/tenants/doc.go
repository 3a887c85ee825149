// Package tenants defines the tenants of a cluster. A tenant owns the topics, groups, transactional ids and
// subjects whose names begin with its prefix, and the dead-letter topics that begin with "dlq." and its
// prefix. No name has two owners, because prefixes do not overlap.
//
// Other packages enforce what a tenant says:
//
//	members and admins       package acl, for every request
//	partitions and bounds    actors/metadata/controller, for every change of a topic
//	storage and throughput   actors/quota, from the usage that the nodes tell each other every second
//
// The limits follow the names, whoever uses them. So they also hold for administrators, and without ACLs.
//
// Any package above storage may import this package.
//
// This package is not part of the supported API.
package tenants
