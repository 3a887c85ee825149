// Package producers is the producer table of a partition (KIP-98), and its two stored forms: Kafka's snapshot
// file, and a compact one for the State.
//
// It records what producers have written, and has the rules for what they may write next.
// It knows no log and no file.
//
// Imported by storage/partitionlog and its salvage. This package is not part of the supported API.
package producers
