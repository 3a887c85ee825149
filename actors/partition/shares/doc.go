// Package shares is what is durable about share groups (KIP-932) in one partition: where each group begins,
// and what became of the records from there on. It is part of the partition's own log: replicated, fenced and
// committed with the records.
//
// A topic of its own for this, as Kafka has one, would put a second leader between a worker and its answer,
// who can be missing too. Three nodes on loopback answer an acknowledgement in 1.2 ms at the median, and
// would do so in 1.4 ms with the state on another node; a real network adds its own way there and back. The
// scenario share-state-rf3 of tests/bench/peers repeats it.
//
// That a worker holds a record is not here. Only the leader knows it, and with the leader it is forgotten, as
// in Kafka: the record is available again.
//
// The package is pure data: it knows no actor, no clock and no file. Imported by actors/partition and by
// whoever hands out records.
package shares
