// Package partitionlog is the log of one partition replica on disk: record batches in Kafka's own files, with
// their indexes, leader-epoch history and producer table.
//
// Readers see committed batches only: the end of the log is the high watermark, and nothing before it is ever
// truncated because a leader changed. What is not committed yet is in the write-ahead log, so a crash loses
// nothing that cannot be applied again. Some of it is here already, beyond the end; see below.
//
// # Files
//
// Each partition has a directory, with the names and formats of Kafka 4, so that Kafka's own tools can read
// it:
//
//	<offset>.log              record batches of format v2, one after the other
//	<offset>.index            8 bytes for about every index interval: last offset of a batch - base, position
//	<offset>.timeindex        12 bytes: largest timestamp so far, offset that has it - base
//	<offset>.txnindex         34 bytes for each aborted transaction whose marker is in the segment
//	<offset>.snapshot         producer table (checkpoint_producers.go)
//	leader-epoch-checkpoint   text: version 0, number of entries, "epoch start" lines
//	partition.metadata        text: version 0, topic id
//	chronik-segments          not Kafka's: the manifest of closed segments (checkpoint_manifest.go)
//	chronik-compaction        not Kafka's: how far compaction has come (compaction_progress.go)
//	<number>.remote           not Kafka's: which segments are in a bucket (remote_file.go)
//	<offset>.*.cleaned        a segment that compaction is writing
//
// Beside it there may be a directory that ends in .1-future or .2-future, into which the log is being copied
// from the start (copy_renewal.go).
//
// <offset> has 20 digits. A new partition is a directory with partition.metadata; the rest comes with the
// first append and the first flush.
//
//	.log   | batch | batch | batch | ...                 .index      | 57, 4180 | 121, 8360 | ...
//	        ^0              ^4180                         .timeindex  | t, 40    | t', 121   | ...
//
// Index files are written by flushes only, and not by each (checkpoint_segment.go). Until then their entries
// are in memory, and after a crash the files are valid as far as the State says.
//
// # Owners
//
//	Log    one owner (the applier): appends, moves the log start, captures
//	Placer the write-ahead log's owner: writes large batches ahead, see below
//	View   anybody: an immutable view of the log, published after every change
//	flush  the janitor: returned by Capture, makes the captured state durable
//	Compaction
//	       the cleaner: returned by Compact, writes compacted segments and exchanges them for the old ones
//
// A checkpoint has these steps, of which only the second may take long:
//
//	owner    Capture       remembers end, sizes, dirty files
//	janitor  flush         syncs .log and index files, writes manifest and snapshot, syncs the directory
//	janitor                puts the State into the write-ahead log
//	owner    Checkpointed  removes files that only older states needed, frees memory if idle
//
// After a crash Open goes back to the State of the last checkpoint (Boot: the files are truncated to it), and
// the caller applies again what the write-ahead log has beyond it. After the failure of an actor alone,
// readers of older views may be using the files; then (Rebuild) only the logical end goes back, and the same
// bytes are written to the same places, with new segments where the files show that there were some. Where
// the bytes differ, because another replica has compacted more, the log goes on in new segments
// (copy_parting.go).
//
// Removed segments leave the View at once. Checkpointed unlinks their files, without Kafka's renaming to
// .deleted and its delay: readers that are sending from a file hold it open, and the next Boot finishes a
// removal that a crash has interrupted, since the State names the first segment. Appends wait for the names
// to go, but not for the kernel to free the files, unless many go at once (vfs.Remover).
//
// # Compaction
//
// Dirt says whether a log should be compacted, and Compact begins it. compaction.go explains how it works,
// compaction_exchange.go how segments are exchanged so that no crash loses anything, and compaction_pass.go
// how a later process continues an interrupted pass.
//
// Compaction changes only closed segments below the last checkpoint. Every replica compacts for itself, so
// replicas differ in what is still to be cleaned, but not in the last value of a key. Removed records leave
// no gap in the chain of offsets: batches without records (batch.Filler) take their place. So nothing else in
// this package has to know of compaction, except copying: a copied batch says nothing about producers, and
// one filler may replace several batches of another replica.
//
// The owner's calls and an exchange of segments exclude each other (Log.mu). A view from before an exchange
// stays readable: open files stay open, and for all others it asks the Log for its newest view.
//
// # Transactions
//
// The log tracks open transactions (transactions.go). The first record of the oldest one is the last stable
// offset, where ReadCommitted ends. Aborted records stay in the log until compaction removes them; an index
// entry for each aborted transaction (index_aborted.go) tells readers to skip them. All of that follows from
// the batches alone, so every replica has it, including one that copies.
//
// # Copying from another replica
//
//	owner here    Have       says where this log ends
//	owner there   Share      remembers what its log holds
//	anybody       Source     reads the missing batches and the producer table in pieces (copy_pieces.go)
//	owner here    Restore    checks a piece and appends its batches
//	owner here    Restored   takes over the producer table, flushes, returns the State
//	owner here    Renew      when the State is in the write-ahead log: returns the log to use from then on
//
// That is the same log, unless it ended at a point below which compaction on the other replica has removed
// tombstones or transaction markers for good (compaction_purge.go). Then everything is copied into a new log
// beside it, which replaces it.
//
// The log is then ahead of the caller's own entries. The caller passes these to Repeat, which skips what is
// already there, until they have caught up. copy_restore.go explains how a log starts over that ends before
// the start of the other one, and why a copy may stop at any moment.
//
// # Batches in place before they are committed
//
// A large batch is written once. Before the write-ahead log makes it durable, the log has the Placer write it
// to the active segment, at the position where it will be if everything before it is committed, and then only
// refers to it there. When the owner appends the batch, the bytes are in place, and only the metadata of the
// log changes: view, indexes, producers.
//
//	view     | what readers see, to the high watermark |
//	segment  | appended .............................. | gap | placed | placed | gap | placed | left over
//
// Segments would be simpler if they held only committed batches, but then each record would be written twice;
// tests/bench/README.md has the cost. The benefits of that simple rule are kept: reads need no coordination,
// nothing that was ever visible is truncated or overwritten, and closed segments contain exactly the
// committed batches.
//
// A gap is for batches that are in the write-ahead log itself; they are written when they are appended. The
// consequences:
//
//	readers           never see placed batches: a view ends at the high watermark
//	another leader    replaces pending batches. Until the round that does so is durable nothing is written
//	                  over the old ones, so their replacements go into the log itself (Placer.drop)
//	a new segment     begins only with a batch that is committed. Nothing is placed behind one that may begin
//	                  one, and no segment ends before one that is placed (Placer.decide). What is left over
//	                  beyond the end is cut off when it is closed
//	a State           covers only appended batches, and so do indexes, producers and epochs
//	Boot              truncates to the State, but keeps the batches that the write-ahead log refers to, and
//	                  their segments, which begin where they did before
//	Rebuild           finds the old batches in place, and writes the rest to the same places
//	files of the log  are needed until a checkpoint covers their entries; by then the segment is synced
//	compaction and    change only what is below a checkpoint, to which nothing refers any more
//	retention
//	copying           from another replica writes over placed batches. The write-ahead log takes them in first
//	                  (wal.Embed), and nothing is placed until the copy is complete and in a checkpoint. A
//	                  piece that arrives while something is placed is refused
//	a failed write    leaves the batch to the log; a failed sync stops the node, as that of the log does
//
// The position of a batch is known only if everything before it is known (Placer.open). Where it is not,
// after a start, a command or a new segment, batches go into the log until the owner has caught up.
//
// # Remote segments
//
// The older part of a log may be in a bucket. Which records those are is a table (remote_table.go) that all
// replicas change by the same commands (ChangeRemote), and that a copy brings along in the place of the
// records. This package never talks to the bucket:
//
//	uploader   Uploadable, Pack   the next run of committed batches, checked, with an index of its parts
//	owner      ChangeRemote       it is there; later: the local files may go (Evictable)
//	anybody    ConfirmRemote      this node has seen it there (Unconfirmed); only then do the local files go
//	reader     Read and others    *NotHere if the part is not in the PartCache, which sends a Recall
//	anybody    Recall.Store       checks the part and keeps it as a file; the reader is woken and reads again
//
// So a View shows one log from Start to End, and only LocalStart tells where the bucket ends. Remote segments
// need not be cut like local ones: replicas may roll at different offsets, and the beginning of a segment
// that is still open may be uploaded. A log with remote segments is not compacted.
//
// # Checks
//
// The CRC of a batch covers neither its base offset and epoch nor its length. So bytes that this process did
// not write itself are checked once before they are first used: the CRC of every batch, the chain of offsets
// from an index entry on, and the epochs against the history. Index files have no checksum of their own; the
// State and the manifest have one for each, and an index that does not match is replaced by a scan. So a
// damaged index costs time; a damaged batch is a *CorruptError and is never served.
//
// # What it does not do
//
// It does not replicate, does not know leaders or requests, has no goroutine of its own, reads no clock and
// logs nothing. It does not decide when to delete: View.Expired says which offset retention would move the
// log start to, and the caller makes that a command that all replicas apply. It does not repair damaged
// batches; other replicas have them.
//
// It imports protocol, protocol/batch, storage/vfs and the types of storage/wal. Imported by the partition's
// machine and the readers of the request packages.
package partitionlog
