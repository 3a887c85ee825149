// Package sorter is the actor that manages the kept files of the write-ahead log (WAL). It writes their
// indexes, frees those without live batches, and copies batches into the segment files of their partitions
// where that pays. This copying is called sorting.
//
//	Card
//	Name      sorter
//	Parent    storage
//	Children  none
//	Owns      the kept WAL files and their indexes, the current pass
//	On panic  stopped and rebuilt by storage
//	Loses     the copies of one step, and the ages of the files
//	Mailbox   one by one
//	Blocks    on disk, for two steps of at most 32 MiB
//	Receives  walactor.Grown (wal), look, step (private)
//	Sends     walactor.Subscribe, Reuse, Release, MakeRoom (wal), janitor.Wanted, Seal (janitor)
//
// A pass sorts the batches of several files together, so that each partition gets few, large writes.
// policy.go says which files these are. A step of a pass writes to several partitions before it fsyncs the
// first. The sorter then asks for their checkpoints, and a file goes when no durable checkpoint claims any of
// it. partitionlog.Sort says what a power failure leaves.
//
// A log also asks for a task itself: when compaction waits for a segment, when its index files lag far
// behind, or when it has deleted segments, for which the sorter only requests the checkpoint.
//
// This package is not part of the supported API.
package sorter
