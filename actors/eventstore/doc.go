// Package eventstore keeps the events and snapshots of protoactor-go's persistence package in Chronik or
// Kafka. Pass a Store to persistence.Using. docs/reference/event-sourcing.md is the manual.
//
// An actor must call PersistReceive first and change its state afterwards. The Mixin asks for a snapshot
// inside PersistReceive, and replays the event of that call on top of the snapshot. An actor that changes its
// state first applies that event twice, and a provider cannot detect that.
//
// # One history for each name
//
// Kafka has no conditional append, so each record carries its condition: an event names the offset of the
// event that it follows. Every reader applies the same rules in log order, and ignores a record whose
// condition fails. A writer reads the log up to its own record before it reports success. Fencing with
// transactions would need a producer for each actor, and actors could not share batches.
//
// A history is called by an explicit id, by the identity of a grain, or by the id of the actor's PID if that
// is not generated.
//
// The outcome of the rules is an index with one entry of fixed size for each actor. Recovery follows the
// offsets from the actor's last event back to its snapshot. Checkpoints of the index spare a new process the
// older part of the log. Actors share batches, so a cache keeps what one recovery has fetched for the others.
//
// A deletion of events only moves a mark in the entry. Recovery ignores the mark where no snapshot includes
// the events. A history is erased when all its events and its snapshot are deleted.
//
// # Format
//
// An actor's partition, in all three topics, is the CRC-32 (IEEE) of its name modulo the partition count in
// the layout record, which is at offset 0 of partition 0 of the events. Numbers are big-endian and signed,
// and -1 means no offset. Every value, except for a tombstone, is:
//
//	0         1      2    10      18         26       34
//	| version | kind | id | index | previous | target | body ...
//
// The version is 1. The id is random, and lets a writer recognize its record. Unused fields are 0.
//
//	kind               topic      key      fields
//	1 layout           events              index: partition count
//	2 barrier          events
//	3 event            events     name     index; previous: offset of the last event; body: message
//	4 commit snapshot  events     name     index: first event to replay; previous; target: snapshot's offset
//	5 delete events    events     name     index: first event to keep; previous
//	6 delete snapshot  events     name     target: snapshot's offset
//	7 snapshot         snapshots  name/id  id: that of its commit, in the key as 16 hex digits; body: message
//	8 checkpoint       index      i/n      id: that of the layout; index: i; previous: n; body: entries;
//	                                       target: the first offset of the events that it does not cover
//
// A message is the full name of its protobuf type, a zero byte, and its protobuf encoding. A checkpoint has n
// shards, and shard i has the actors whose name's CRC-32C modulo n is i. An entry is the length of the name
// in 2 bytes, the name, and these fields of 8 bytes:
//
//	| changed | reset | last | first | next | snapshot offset | snapshot index | snapshot id |
//
// The package is a Kafka client and imports nothing of the broker. This package is part of the supported API.
package eventstore
