// Package shares holds the durable state of the share-partitions (KIP-932) of one partition: for each share
// group, the start offset and the state and delivery count of the records after it. The state is part of
// the partition's own Raft log, so it is replicated, fenced and committed together with the records.
//
// Kafka keeps this state in a separate topic. That would make an acknowledgement depend on a second leader,
// which can be unavailable too. Three nodes on loopback answer an acknowledgement in 1.2 ms at the median,
// and would take 1.4 ms with the state on another node; a real network adds its round trip. The scenario
// share-state-rf3 of tests/bench/peers repeats the measurement.
//
// Acquisition locks are not durable. As in Kafka they exist only in the leader's memory, and acquired
// records become available again when the leader changes.
//
// The package is pure: it uses no actor, clock or file. It is imported by actors/partition and by the
// packages that implement share groups, such as actors/coordinator/shares/sharepartition.
//
// This package is not part of the supported API.
package shares
