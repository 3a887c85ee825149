// Package scrubber is the actor that reads all local data from the disk at intervals, so that damage is found
// while other replicas can still repair it.
//
//	Card
//	Name      scrubber
//	Parent    storage
//	Children  none
//	Owns      the current pass, the file .scrub-progress
//	On panic  stopped and rebuilt by storage
//	Loses     the reads of two seconds, and the texts of its problems until it has found them again
//	Mailbox   one by one
//	Blocks    on disk, for a step of about 256 KiB, or for the rebuild of one index
//	Receives  janitor.CheckpointsMade (janitor), tick, wake, step (private)
//	Sends     janitor.Wanted, CheckpointNow (janitor), walactor.Abandon (wal)
//
// # Passes
//
// A pass is a list of tasks: the small files of the node, each file of the write-ahead log (WAL), and then
// the directory of each log. The sorter moves batches only from the second kind to the third, so none escapes
// a pass. The packages that own the files have the checks, and read through package scrubio.
//
//	damage                          what follows
//	a batch                         it enters partitionlog.Shared.Damage, like that of any reader
//	an index or a small file        it is written again from memory, at once or by a checkpoint
//	a WAL file that a replay needs  all groups write checkpoints, and the WAL abandons the file
//
// In a cluster the scrub of a log also leaves its digest in partitionlog.Shared, for the other replicas.
//
// # Retries
//
// A task is repeated while it leaves damage or cannot read something, and is a problem of the node after
// three attempts. A pass counts as full only when all of its tasks have read everything. A file is also
// checked again when its batches leave the list of damage, since closing a log does that too.
//
// The progress file names the retries and the files with damaged batches, so a restart checks them first.
//
// This package is not part of the supported API.
package scrubber
