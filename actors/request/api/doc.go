// Package api dispatches Kafka requests to their handlers. table.go lists every API with its handler and with
// the cluster permission that it requires. The handlers are grouped by subject:
//
//	internal/topics    topic metadata, topic administration, offset lookups, configs
//	internal/groups    classic, consumer and Streams groups, committed offsets, FindCoordinator
//	internal/share     share groups and the durable state of their share-partitions
//	internal/txn       producer ids and transactions
//	internal/cluster   brokers, the metadata quorum, elections, reassignments, features, telemetry
//	internal/security  ACLs, SCRAM credentials, delegation tokens, client quotas
//	internal/common    the tasks and lookups that several subjects use
//
// Each API has one file, whose name begins with the API key. The top of the file lists the supported versions
// and what each version added. Most tests are in this package, because they send their requests through
// Handle.
//
// Handlers run in the actor of the connection and must not block. An Immediate handler builds the response
// from state in memory that any goroutine may read, such as the metadata image and the replica table. A
// Waiting handler returns a call.Task, which runs in an actor of its own and may query other actors or read
// the disk. If an API has both, the name of the Immediate handler begins with Try, and it returns nil to pass
// the request on to the Waiting handler.
//
// Produce, Fetch, ShareFetch and ShareAcknowledge have their own actors, in actors/request/produce,
// actors/request/fetch and actors/request/share.
//
// Handlers authorize clients through request.Env, for the same operations as Kafka. Other brokers and the
// embedding program may do everything. The package is imported by actors/frontend/conn, localactor and
// actors/broker.
//
// This package is not part of the supported API.
package api
