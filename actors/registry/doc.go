// Package registry keeps the state of the schema registry in the topic _schemas. Every node replays the topic
// into a catalog, and publishes immutable snapshots of it in a Store.
//
//	actor     registry
//	parent    broker
//	children  none
//	owns      the builder of the catalog; the waiting Sync and Append requests
//	on panic  stopped; the broker builds a new one, which reads the topic again. Meanwhile the Store keeps
//	          the last snapshot
//	loses     waiting requests: they get an error, and the outcome of an Append is unknown
//	mailbox   one by one
//	blocks    never
//	receives  Sync, Append, Yield; link.Returned, link.Answer, metadata.Submitted, partition.Woken; poll,
//	          resume, callExpired, syncExpired, appendExpired
//	sends     Synced, Appended; link.Call, link.Incoming, metadata.Submit, partition.Wait
//
// The second actor serves a node's replica of the topic. A node whose registry is off starts that actor only
// when another node calls it, so the registry may be on for only a part of a cluster.
//
//	actor     registrylog
//	parent    broker
//	children  none
//	owns      the calls that wait for the Raft group; the queue of nodes that wait to append
//	on panic  stopped; the broker builds a new one
//	loses     waiting calls, which their senders repeat; the order of the queue
//	mailbox   one by one
//	blocks    on disk, for one read of the log
//	receives  link.Incoming, group.Proposed, priorityExpired
//	sends     link.Answer, group.Propose
//
// # Reads
//
// Store.Current is local and may lag. Sync is linearizable: the partition leader has a quorum confirm its
// leadership and returns the end of its log, and the actor reads up to there. If the node knows no topic, a
// read barrier in the metadata log shows whether one exists.
//
// # Writes
//
// A writer computes records from a snapshot, and the leader appends them only if its log still ends at the
// snapshot's position. So every write has seen all earlier ones, and ids need no elected allocator. Such an
// append can be repeated safely. A node that has lost a conflict gets priority for its next attempt.
//
// Writes are refused while the catalog may lack an id that is in use; topic.go lists these problems. After a
// loss, new ids begin beyond a gap, which is stored in the metadata before the next append; see id_gaps.go.
//
// # Calls between nodes
//
// The numbers in the calls of link.ServiceRegistry are big endian, and each flag has one byte.
//
//	request   | version 1 | operation u8 | group u64 | offset i64 | batch, in an append |
//	response  | version 1 | start i64 | end i64 | next i64 | compacted | emptied | refused | payload |
//
// The payload has the batches of a read, or the reason of a refusal.
//
// The package knows neither HTTP nor schema formats. It is imported by the request packages, by
// actors/registry/validation and by actors/broker.
//
// This package is not part of the supported API.
package registry
