// Package sorter is the actor that manages the kept files of the write-ahead log (WAL). It writes their
// indexes, frees those without live batches, and copies batches into the segment files of their partitions
// where that pays. This copying is called sorting. It also sees to it that deleted records are erased in
// time.
//
//	Card
//	Name      sorter
//	Parent    storage
//	Children  flush-<n>, seven at most, which fsync the copies of a step and then end
//	Owns      the kept WAL files, their indexes and summary files, the file "erasure", the current pass
//	          and sweep
//	On panic  stopped and rebuilt by storage. On panic of a child a later pass repeats its copy
//	Loses     the copies of one step, the current sweep, and the ages of the files
//	Mailbox   one by one
//	Blocks    on disk, for three steps of at most 32 MiB or one WAL file
//	Receives  walactor.Grown, Erased (wal), janitor.CheckpointsMade (janitor), tick, poll, look, step (private)
//	Sends     walactor.Subscribe, Reuse, Release, MakeRoom, Erase (wal), janitor.Wanted, Seal, CheckpointNow
//	          (janitor)
//
// A pass sorts the batches of several files together, so that each partition gets few, large writes.
// policy.go says which files these are. A pass first reads its cold files in order (preload.go). Each of its
// steps then writes to several partitions, and fsyncs them in parallel (flush.go). The sorter asks for their
// checkpoints, and a file goes when no durable checkpoint claims any of it. partitionlog.Sort says what a
// power failure leaves. storage/pace spaces the steps of the work that is not urgent.
//
// Batches that consumers have read from the disk one by one get a pass of their own (cold_reads.go).
//
// A log also asks for a task itself: when compaction waits for a segment, when its index files lag far
// behind, or when it has deleted segments, for which the sorter only requests the checkpoint.
//
// # Erasure
//
// Nothing records when a byte was deleted. A sweep erases all that was dead when it began (sweep.go), so the
// beginning of the last complete sweep bounds the age of all dead bytes. The next one begins after half of
// Config.EraseAfter, or earlier if it has much to sort (deadline.go). A node without writes makes none.
//
// Dead bytes are overwritten in place where that is safe, so that a few offset commits in each file do not
// have all records written twice. Large batches are not, because a socket may still be sending their pages.
// Their file is sorted, which happens to a live batch only once.
//
// This package is not part of the supported API.
package sorter
