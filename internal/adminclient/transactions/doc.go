// Package transactions has the admin operations that list, describe and abort transactions on any Kafka
// cluster, and finds the transaction that holds back the last stable offset of a partition (FindBlocked). The
// command line, the console and the operations on topics and groups import the package.
//
// # Who knows what
//
// A partition knows the producer id and the first offset of its open transactions (partitions.go). The
// coordinator knows the transactional id, the start, the timeout and all partitions (coordinators.go).
// join.go joins the two by producer id.
//
// # Hanging transactions
//
// A transaction hangs if it is open in a partition and no coordinator will end it (KIP-664). To abort a live
// transaction as a hanging one would tear it, so three steps in this order have to show it:
//
//  1. The partition has the open transaction.
//  2. No coordinator has a transaction of that producer with that partition. This needs the ids of every
//     coordinator, with none hidden by ACLs (admintag.Coverage). Otherwise the state is Unknown.
//  3. The partition still has the same transaction, so it has not simply ended before step 2.
//
// The abort marker is conditional on what step 1 has seen (admintag.MarkerCondition). A node that
// reports no coverage ignores that condition, as it does admintag.Abort, so an abort there needs Abort.Force.
//
// This package is not part of the supported API.
package transactions
