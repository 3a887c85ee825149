// Package partitionlog is the on-disk log of one partition replica: record batches in Kafka's segment format,
// with their indexes, leader-epoch history and producer table.
//
// Readers see only committed batches. The end of the log is the high watermark, and nothing below it is ever
// truncated because of a leader change. Uncommitted batches are in the write-ahead log (WAL), so a crash
// loses nothing that cannot be applied again. Committed batches stay in the files of the WAL until the sorter
// copies them; see "Shared ranges".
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
//	<offset>.snapshot         producer table
//	leader-epoch-checkpoint   text: version 0, number of entries, "epoch start" lines
//	partition.metadata        text: version 0, topic id
//	chronik-segments          not Kafka's: the manifest of closed segments
//	chronik-compaction        not Kafka's: how far compaction has come (compaction_progress.go)
//	chronik-purged            not Kafka's: empty; shows that a missing chronik-compaction is lost
//	chronik-given-up          not Kafka's: fillers that the cluster has yet to confirm (given_up.go)
//	<number>.remote           not Kafka's: which segments are in a bucket (remote_file.go)
//	<offset>.erased           not Kafka's: the hole that deleted records have left (erase_file.go)
//	<offset>.*.cleaned        a segment that compaction is writing
//
// Next to this directory there may be one that ends in .1-future or .2-future. It holds a future log, into
// which the partition is re-replicated in full (snapshot_future_log.go).
//
// <offset> has 20 digits. A partition gets its directory with its first file
// (directory_create.go).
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
//	Sort   the sorter: copies batches from the shared log into segment files
//	View   anybody: an immutable view of the log, published after every change
//	flush  the janitor: returned by Capture, makes the captured state durable
//	Compaction
//	       the cleaner: returned by Compact, writes compacted segments and swaps them for the old ones
//
// A checkpoint has these steps, of which only the second may take long:
//
//	owner    Capture       remembers end, sizes, dirty files
//	janitor  flush         syncs .log and index files, writes manifest and snapshot, syncs the directory
//	janitor                puts the State into the write-ahead log
//	owner    Checkpointed  removes files that only older states needed, frees memory if idle
//
// After a crash, Open with mode Boot truncates the files to the State of the last checkpoint, and the caller
// applies the later WAL entries again. After the failure of an actor alone, readers of older views may still
// use the files. So mode Rebuild moves only the logical end back; the same bytes are then written to the same
// positions, and segments roll where the files show that they rolled before. If the bytes differ, because
// another replica has compacted more, the log continues in new segments (local_replay.go).
//
// Removed segments leave the View at once. Checkpointed unlinks their files, without Kafka's renaming to
// .deleted and its delay: readers that are sending from a file hold it open, and the next Boot finishes a
// removal that a crash has interrupted, since the State names the first segment. Appends wait for the names
// to go, but not for the kernel to free the files, unless many go at once (vfs.Remover).
//
// # Parts
//
// A Log has the lock, the offsets and the leader epochs, and publishes the views. Its parts own the rest:
//
//	localLog             local_*.go              the segments: where a batch goes, what is unsynced or retired
//	  activeSegment      local_active.go         the index of the last segment, and the writes to its file
//	  replay             local_replay.go         what the files hold beyond the end after a Rebuild
//	  attachment         shared_attachment.go    the share of the log in the limits of its shard
//	producerTracker      producers_tracker.go    the producer table, its end, and the open transactions
//	RemoteTable          remote_table.go         the segments in a bucket
//	eviction             remote_evict.go         which of them may leave the local disk
//	compactionDeadline   compaction_deadline.go  when a pass is due whatever the dirty ratio is
//	compactionLimits     compaction_state.go     the offsets that compaction must not pass
//	restore              snapshot_receiver.go    the chunks of a snapshot transfer so far
//	futureLog            snapshot_future_log.go  the second log of a full re-replication
//
// The packages below this one know no Log, except that logsalvage tries to open one:
//
//	internal/format      the layouts of the files and of the State
//	internal/producers   the producer table and its snapshots
//	internal/filecache   the bounds on open files and loaded indexes
//	logsalvage           rewrites the damaged log of a stopped node
//
// # Erasure
//
// The deleted records of the first segment become a hole, which walks see as one batch (erase.go,
// erase_read.go). Superseded values and tombstones have a deadline too (compaction_deadline.go).
//
// # Compaction
//
// DirtyStats says whether a log should be compacted, and Compact begins it. compaction.go explains how it
// works, compaction_swap.go how segments are swapped so that no crash loses anything, and compaction_pass.go
// how a later process continues an interrupted pass.
//
// Compaction changes only closed segments below the last checkpoint. Every replica compacts independently, so
// replicas differ in what is still dirty, but not in the last value of a key. Removed records leave no gap in
// the offsets: batches without records (batch.Filler) replace them. So only snapshot transfer has to know
// about compaction: a transferred batch says nothing about producers, and one filler may replace several
// batches of another replica.
//
// The owner's calls and a swap of segments exclude each other (Log.mu). A view from before a swap
// stays readable: open files stay open, and for all others it asks the Log for its newest view.
//
// # Transactions
//
// The log tracks open transactions (producerTracker). The first record of the oldest one is the last stable
// offset, where ReadCommitted ends. Aborted records stay in the log until compaction removes them; an index
// entry for each aborted transaction (index_aborted.go) tells readers to skip them. All of that follows from
// the batches alone, so every replica has it, even after a snapshot transfer.
//
// # Snapshot transfer
//
// A replica that needs Raft entries which the leader has already discarded catches up from a snapshot (Raft
// thesis, chapter 5). The snapshot of a partition is its log, so only the batches that the receiver lacks are
// sent, followed by the producer table. Package raftactor/catchup moves the chunks between the nodes; the
// files snapshot_*.go produce and install them:
//
//	receiver  Have            describes where its log ends
//	sender    OpenSnapshot    fixes the range to send and returns a SnapshotSource (snapshot_source.go)
//	sender    Next            reads the header, the batches and the producers in chunks (snapshot_chunks.go)
//	receiver  Restore         verifies a chunk and appends its batches (snapshot_restore.go)
//	receiver  Restored        installs the producer table, flushes, and returns the State
//	receiver  PromoteFuture   once the State is in the WAL, returns the log to use from then on
//
// PromoteFuture usually returns the same log. But if the receiver's log ends below the offset up to which the
// sender's compaction has purged tombstones or transaction markers (compaction_purge.go), the receiver may
// have missed deletions. Then the whole partition is re-replicated into a future log, which replaces the old
// log. A Recopy replaces a damaged log in the same way (snapshot_recopy.go).
//
// After a transfer the log may be ahead of the Raft entries that the caller applies. The caller passes their
// batches to Repeat, which skips those that are already there. snapshot_restore.go explains how a log starts
// over if it ends below the sender's log start, and why a transfer may stop at any moment.
//
// # Shared ranges
//
// Append does not write a batch that the WAL has written already (package sharedlog). The batch gets the
// position in the active segment that it would have in Kafka, and the segment notes that this range lies in
// the shared log:
//
//	segment    | sorted ...... | shared ...... | from a snapshot | shared ............. |
//	.log file  | batches ..... | hole          | batches ....... |
//
// So segment sizes, retention, indexes and searches do not depend on where the bytes are. Readers get a file
// that joins the parts (shared_read.go). The State names the ranges and carries a small producer table
// (format.SharedState), so a checkpoint usually touches no file of the partition. The exceptions are aborted
// transactions, large producer tables, changed remote segments, and the batches of a snapshot transfer or of
// a busy compacted log.
//
// A Sort fills any range of the file, in any order (shared_sort.go). Compaction takes only segments without
// shared ranges, so a compacted log writes its batches at once while it is busy. Tiered storage and snapshot
// transfers read all segments alike.
//
// Rejected alternatives:
//
//   - One unsorted tail after the segments needs no holes. But a follower would have to sort its whole tail
//     before each snapshot transfer, and freeing one WAL file would mean sorting all older ones.
//   - Sorting every batch writes each byte twice. Never sorting makes repeated cold reads of one partition
//     slow, and lets one long retention hold all files.
//   - O_DIRECT saves about 0.15 ms per MiB. Consumers would read from the disk instead of the page cache.
//
// # Tiered storage and remote fetch
//
// The older part of a log may be in a bucket (KIP-405). A table lists the remote segments (remote_table.go).
// All replicas change it by the same commands (ChangeRemote), and a snapshot transfer sends the table instead
// of the remote records. This package never talks to the bucket; actors/partition/tier uploads and
// actors/partition/remotefetch downloads:
//
//	uploader     Uploadable,         the next run of committed batches, verified, with an index of its parts
//	             Pack
//	owner        ChangeRemote        the segment is uploaded; later: its local files may go (Evictable)
//	anybody      ConfirmRemote       this node can read the segment (Unconfirmed); only then do the files go
//	reader       Read and others     *NotCachedError on a miss in the PartCache, which sends a RemoteFetch
//	downloader   RemoteFetch.Store   verifies and caches the part; the reader is woken and reads again
//
// So a View shows one log from Start to End, and only LocalStart tells where the bucket ends. Remote segments
// need not be cut like local ones: replicas may roll at different offsets, and the beginning of a segment
// that is still open may be uploaded. A log with remote segments is not compacted.
//
// # Checks
//
// Every read verifies its batches (verify.go). The CRC of a batch covers neither its base offset and epoch
// nor its length, so the chain of offsets is checked too, and the epochs against the history. Damage reaches
// from the batch that fails to the next intact one (damage_extent.go). Index files have no checksum; the
// State and the manifest have one for each, and an index that does not match is replaced by a scan. So a
// damaged index costs time; a damaged batch is a *CorruptError and is never served.
//
// # Repair of a damaged batch
//
// All replicas have the same committed batches, so a copy fits in the place of a damaged one. No offset or
// position changes, and the rest of the log is served meanwhile. actors/partition/refetch drives the repair:
//
//	any read  span.skipDamage     a batch fails its checks; narrow finds the next intact one (damage_extent.go)
//	any read  Segment.report      lists the range as a Damage of the shard, and wakes refetch (damage.go)
//	refetch   Shared.BeginRepair  fixes the offsets and the bytes to replace (damage_repair.go)
//	refetch   ReadOwn, ReadCopy,  gets a Copy from the same place again, from another replica, or from the
//	          ReadBucket          bucket (damage_sources.go)
//	refetch   Repair.Take         keeps the batches whose checksums, epochs, offsets and sizes fit
//	refetch   Repair.Write        once all are there, writes them over the damage, reads them back, fsyncs
//	                              them and takes the Damage off the list (damage_write.go)
//
// A damaged batch in the shared log is reported by reportBatch, and scans step over it (shared_missing.go).
// Its copy goes into the segment file, as in a Sort.
//
// If an intact copy does not fit, as after compaction, the log is Unpatchable and a Recopy replaces all of it
// (snapshot_recopy.go). If no copy is intact, logsalvage replaces the batches of a stopped node with fillers,
// which are served once the cluster has confirmed the loss (given_up.go).
//
// # Truncation
//
// Truncated gives a new Raft group a State that ends earlier (truncation.go).
//
// # What it does not do
//
// It does not replicate, does not know leaders or requests, has no goroutine of its own and logs nothing.
// Only read_verifications.go reads the clock. It does not decide when to delete: View.Expired says which
// offset retention would move the log start to, and the caller makes that a command that all replicas apply.
//
// It imports protocol, its internal packages, storage/vfs, storage/sharedlog and the types of storage/wal.
// Imported by the partition's machine and the readers of the request packages.
//
// This package is not part of the supported API.
package partitionlog
