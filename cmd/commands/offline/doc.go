// Package offline implements chronik-server storage, which works on the data directory of a stopped node.
//
// storage sort moves all batches from the shared log into segment files:
//
//  1. It reads the metadata, which says what partition each Raft group of the write-ahead log (WAL) is.
//  2. It applies the entries that are known to be committed, and writes checkpoints.
//  3. It copies the batches in passes, each of which ends with checkpoints and frees WAL files.
//  4. It opens each log without the shared log and writes a last checkpoint. So the partition gets its
//     directory and its producer snapshot.
//  5. It frees the remaining WAL files, if no partition has failed.
//
// All steps write only what a running node could write, so the command may end at any moment.
//
// storage verify and storage salvage print the reports of package salvage.
//
// Only cmd/chronik-server and tests import the package.
//
// This package is not part of the supported API.
package offline
