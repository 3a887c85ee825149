// Package sharedlog serves record batches from the files of the write-ahead log (WAL), where they were first
// written. All partitions of a node share these files, so a produce request costs one write and one fsync
// however many partitions it names.
//
// The Store is the wal.Keeper. It notes the place of every batch that the WAL writes, and takes over each
// file that no replay needs any more. Such a file is called kept.
//
// The Store moves runs between memory, indexes and summary files. Its parts know nothing of it: inventory has
// the files and the claims, streamTable the runs and their addresses, handles the open files, blockCache the
// entries of indexed runs, and directory the names and formats of the files.
//
// # Runs and addresses
//
// A run is a sequence of batches of one Raft group in one file, with consecutive offsets and one leader
// epoch. Each run has one summary. The places of its batches are in the index of the file, and
// in a cache of fixed size. A batch replaces all earlier batches of its group from its offset on, as its Raft
// entry does. The Store does not know which batches are committed; partitions ask only for those that are.
//
// Each batch has an Address. Consecutive batches of a group have consecutive addresses, as if they lay in one
// file, so a partition can translate a position in a segment by an addition. Addresses are not stored.
//
// # Which files are needed
//
// The checkpoint of a partition names the offsets that are only in the shared log: its claims. A run in a
// kept file is live while a durable checkpoint claims any of it, and a file goes when it has no live run.
// Claims come from the WAL and not from running partitions, so an offline replica keeps its batches.
// All else in a kept file is dead, and erase.go overwrites it.
//
// # Indexes
//
// <sequence>.index lies beside <sequence>.wal; index.go has its format. It is derived from that file alone.
// Nothing waits for it, and a missing index, or a damaged run in one, costs a scan of the file. Batches that
// the scan does not find become a gap in their run (block_rebuild.go). The index of a missing file stays
// while its batches are claimed.
//
// # Summary files
//
// Only the summaries of the newest files are in memory. Offload moves the others to <first>-<last>.summary,
// where up to 512 runs of a group form a section. Memory and a start then cost one entry for a section, and
// one for each file. A summary file is derived from the indexes, which replace it if it is missing or
// damaged. So all of them may be deleted while the node is stopped.
//
// # Reads
//
// Consumers at the end of a log get their batches from the memory in which they arrived (fresh.go). Other
// small batches are read once, into the buffers that are sent (send_buffers.go, deferred.go). Files are read
// ahead where readers want most of their bytes, or another node repairs several partitions (read_ahead.go).
// The other reads from the disk are reported for sorting (demand.go).
//
// # Checks
//
// A batch is compared with its checksum and its index entry each time that it is read from a file. A batch
// that fails is a *DamagedError. Its neighbours stay readable, because the index has the place of each batch.
//
// # Locks
//
// Each group's runs have a lock of their own, so the WAL waits for no reader of another group. Files are
// opened and closed outside of all locks.
//
// The package has no goroutine, clock or logger; storage/sorter drives it. It is not part of the supported
// API.
package sharedlog
