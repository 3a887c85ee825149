// Package image is the cluster's metadata as one immutable value. It has topics with durable ids, their
// partitions with Raft groups and replicas, dynamic configs, registered brokers, feature levels, ACLs,
// users, their tokens, quotas and the next free producer id.
//
// An image never changes. Apply derives the next one from a command of the metadata log and shares everything
// that stays the same: topics are in persistent trees, so that a cluster of ten thousand topics is not copied
// for every new one. Brokers and configs are few, so they are in plain maps that are copied when they change.
//
// Apply is pure and never fails. The same commands give the same image on every broker, and a command that
// does not fit (a topic that exists already) leaves the image as it is, on every broker alike. Checks that
// need more than the image, such as whether a config has a sensible value, are made by
// actors/metadata/controller before a command is proposed.
//
// The image does not contain the leader or the ISR of a partition. Both change without a command: the
// partition's Raft group determines them, and actors/partition publishes them.
//
// Only replicas count for acks=all and min.insync.replicas. A partition with two replicas also has a
// witness, which votes but stores no records: see witness.go.
//
// Any package above storage may import this package.
//
// This package is not part of the supported API.
package image
