// Package wal is the write-ahead log (WAL) of a data directory. It is the Raft log of all Raft groups of a
// node: entries, hard states, configurations, checkpoints and group removals. All waiting updates are made
// durable with one write and one fdatasync (group commit).
//
// It is a pure library with one owner: no goroutines, no locks, no clock, no logger. It does not interpret
// entries, does not retry after a failed write or sync, and does not delete files that it did not name
// itself. Imported by the other packages under storage and by raftactor, which shares its types.
//
// # Parts
//
// WAL decides in which order files are started, synced and given up (roll.go, reserve.go). Its parts own the
// state, and none of them knows the WAL:
//
//	directory     directory.go      the names of the files, and the first failed write or sync
//	entryIndex    index.go          the groups, and the count of live entries in each file
//	frameWriter   frame_writer.go   the numbers and the digest of the frames
//	sparePool     spares.go         the spare files, and the size of new files
//	inodeReserve  inodes.go         the empty files that hold inodes for new spares
//	syncPipeline  sync_pipeline.go  the descriptors of pipelined fsyncs
//	noticeQueue   keeper.go         what the keeper learns when a frame is durable
//
// A replay (recovery.go) builds an entryIndex from a directory, for Open or for Inspect.
//
// # On-disk format
//
// A log is a directory of files <sequence>.wal, and of <sequence>.spare files that wait to be used again.
// Empty <number>.inode files may be missing at any time. All integers are little endian. A file:
//
//	0      file header, 64 bytes, alone in its 512-byte sector
//	512    head: one frame with the small state of all groups and the list of needed older files
//	...    frames, each starting at a multiple of 512
//
//	file header                     frame header                      record
//	 0  magic       "CHRONWAL"       0  magic       u32 "CWF1"          0  crc       u32 of all that follows
//	 8  version     u32, now 3       4  crc         u32 of bytes 8-64   4  length    u32 of the payload
//	12  crc         u32 of the rest  8  incarnation u64 of the file     8  kind      u8
//	16  sequence    u64             16  sequence    u64, one per frame  9  type      u8, of the Raft entry
//	24  incarnation u64, random     24  durable     u64                10  zero      u16
//	32  owner       16 bytes        32  length      u64 of the records 12  frame     u32, low half of it
//	48  size        u64             40  records     u32                16  group     u64
//	                                44  flags       u32                24  term      u64
//	                                48  digest      u64                32  index     u64
//	                                56  confirmation u32, then zero    40  payload
//	                                64  records, one after the other
//
//	kind          term        index       payload
//	1 entry       its term    its index   its data
//	2 hard state  term        commit      vote u64
//	3 conf state  -           -           as it came
//	4 checkpoint  its term    its index   length of conf u32, conf, machine
//	5 remove      -           -           -                                  the group is gone
//	6 live file   -           sequence    incarnation u64, end u64           heads only
//	7 state       -           -           see head.go                        heads only
//	8 reference   its term    its index   see reference.go                   its data is elsewhere
//	9 blank       -           -           zeros                              kept files only
//
// The flags are 1 for a head and 2 for a proof. The confirmation is the CRC-32 (IEEE) of the records, or zero
// (correct.go). All other checksums are CRC-32C. One Append is one frame. The checksum of an entry whose end
// was summed before is derived from that sum (checksum.go) and is the same.
//
// The owner is the id of the data directory; it is zero in files of programs that did not write it yet.
// So is the size that the file had when it was started, which tells a cut file from a torn one.
//
// All three versions have this layout. Only version 2 has references, which name data in another file of the
// data directory; Open copies that data into the log (reference.go). Version 3 says that the directory may
// hold kept files, which a program that knows only version 2 would overwrite.
//
// # Kept files
//
// A Keeper serves record batches from the place where the log wrote them (keeper.go). It sees every entry and
// every durable checkpoint. A file with batches that no replay needs any more keeps its name and goes to the
// keeper, which deletes it or gives it back for reuse. Open hands over every file that the newest head does
// not name, so the handover itself needs no record. Scan reads the entries of such a file.
//
// The keeper may overwrite the records that it does not need with blank ones (blank.go). erase.go erases the
// log's own files.
//
// Blank records and the size in the header are optional within version 3. Release 0.3.0 wrote neither.
//
// # Old bytes in reused files
//
// Files are reused by overwriting, which makes fdatasync about twice as fast. So beyond the last frame there
// are frames of the file's previous use that look perfectly valid, and a torn frame may be a mixture of both.
// They are never mistaken for new ones: each use of a file has a random 64-bit incarnation. It is in each
// frame header, and the checksum of each record starts from it; moreover records name their frame. A checksum
// over the same bytes with another start always has another value, so an old record passes for a new one only
// if two random incarnations have the same CRC and the frame numbers agree as well. Within one incarnation a
// frame number is used once, because no file is ever continued: each Open starts a new one.
//
// # Torn tail or corruption
//
// A crash may tear the frames that were not synced, and only those. Each frame says up to which frame the log
// was known to be durable when it was written. So a bad frame n is corruption if any valid frame of the same
// incarnation after it says durable >= n; otherwise nobody was told that n is safe, and the log ends before
// it. Close and ProveDurable write an empty frame for this purpose. Without one, a last frame with more
// damage than flipped bits cannot be told from a torn one. Only a second fsync before each acknowledgement
// could rule that out, so the owner learns of the frame instead (Dropped).
//
// Everything before the last file was complete when the next file was started, and the head of the newest
// file says where each older file ends: a bad record there is always corruption. A file gets its .wal name
// after its head is durable, so a bad head is corruption too.
//
// Open refuses a corrupt log, unless it has a Keeper and can prove that Raft needs none of the damaged
// records (salvage.go). Unreadable sectors and missing older files count as such records. It makes up for a
// damaged header or head (head_rebuild.go), and for a flipped bit in a small record (correct.go).
// Inspect returns what the same replay finds in a refused log, and Rewrite stores a corrected state.
//
// # Pipelined fsync
//
// Frames may be written and fsynced while earlier frames are still being fsynced (sync_pipeline.go). An fsync
// covers all earlier writes to the file, so frame n is durable before frame n+1 is acknowledged. A power
// failure may leave n+1 complete and n torn. Then the log ends before n: replay stops at the first incomplete
// frame, and the header of n+1 shows that n was not known to be durable. Frame n+1 cannot reappear later,
// since no file is continued.
//
// # Logs that have lost their end
//
// A log whose newest files are missing looks like a log that never got further. So its owner records the
// durable position outside the log (durable_position.go), and Open rejects a shorter log before it writes
// anything.
//
// # Which files are needed
//
// The head repeats hard state, conf state and checkpoint of every group, and names the older files that hold
// entries after these checkpoints. So a file is released as soon as no group has such an entry in it; that
// takes effect when the next file is started, whose head no longer names it. Replay reads the head of the
// newest file, picks the entries that the head lists out of the older files (the last one with a given index
// wins), and then applies the frames of the newest file one by one.
//
// A start copies the entries of the last files into the new one if those are small (gather.go); otherwise a
// process that dies again and again would fill the disk.
//
// # Disk space
//
// With at least one spare file the log can always be opened and can always accept what is needed to free
// space: starting a file uses up a spare, and gives back the file before unless that one holds live entries.
// Entries are only accepted while there are two files more than live ones, so after them, and after any
// number of crashes and starts, one spare is still there. See reserve.go. Kept files do not come back, so on
// a full disk the log replaces them by shrinking its spares (shrink.go), with inodes of its own (inodes.go).
//
// Files may have any size: Options.FileBytes is the size of new ones, and of others when they are reused and
// there is space for it. Only the blocks that a file really has on the disk count (size.go). All this
// requires a file system that overwrites in place; copy_on_write.go explains what still holds on others.
// A new log may start with smaller files, which grow as it is used (growth.go).
//
// This package is not part of the supported API.
package wal
