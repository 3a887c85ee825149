// Package salvage finds the damage in the data directory of a stopped node, and gives up what is damaged.
//
// Both begin with a plan, which reads the directory through an overlay and so changes nothing:
//
//	the WAL                      is replayed as far as it can be read (wal.Inspect)
//	the metadata                 is completed from the partitions on the disk, if this node has the only copy
//	a partition's only replica   takes all intact batches into its log, and fillers for the others. In a
//	                             cluster it waits until that confirms it as the only one (group.Rewritten)
//	any other replica            is left to the cluster, and abstains if it may have forgotten something
//
// Salvage then takes these steps:
//
//  1. It writes the new files, and copies of the damaged WAL files, into the folder .salvaged-incomplete.
//     For a single node it also leaves a report of the loss in the data directory (loss_report.go).
//  2. It writes a journal there. While that exists, the node refuses to start.
//  3. It writes a WAL file with the new checkpoints. This is the commit point.
//  4. It moves the replaced files into the folder, and the new ones out of it.
//  5. It renames the folder to .salvaged-<time>.
//
// The next run discards the folder after an interruption before the commit point, and else repeats 4 and 5.
// A future log would need no journal, but space for a whole partition to replace one batch.
//
// A node with several shards has a plan, a folder and a journal for each, and they share the metadata. All
// are staged before the first commits; see shards.go.
//
// Only the offline commands and tests import the package.
//
// This package is not part of the supported API.
package salvage
