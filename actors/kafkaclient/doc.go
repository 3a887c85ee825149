// Package kafkaclient has what the client actors of an application share: requests to brokers, coordinator
// lookup, retries, topic metadata and record decoding. The actors are in the packages below it, and
// actors/broker has their public API.
//
//	connection  sends requests over sockets or in-memory connections
//	producer    the idempotent producer, and transactions
//	consumer    a member of a consumer group (KIP-848), with one child for each partition
//	workers     a member of a share group (KIP-932), with a pool of children
//
// The actors speak only the Kafka protocol, so they work alike with an embedded node and a remote cluster.
// They never block. A request takes a callback, which comes back to the actor as a Continuation and runs in
// its turn.
//
// They do not wrap franz-go for three reasons. Behind actors, franz-go is no faster in memory than over TCP.
// It has one transaction for each client, so a slow partition would hold up the others. And its goroutines
// cannot run in the deterministic simulation.
//
// This package is not part of the supported API, except for the types that have an alias in actors/broker.
package kafkaclient
