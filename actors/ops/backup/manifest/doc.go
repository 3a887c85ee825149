// Package manifest defines the format of a backup: a cluster's metadata and the list of its record chunks.
//
//	| "CHRKBACK" | version u32 | time i64 | length u64 | crc32c u32 | zstd frame ... |
//	  8 bytes      1 to 6        ms, UTC    of the frame   of the 28 bytes before it, and the frame
//
// Numbers are big endian. The frame holds a Manifest as JSON, so `tail -c +33 FILE | zstd -d` prints it
// without Chronik. The header repeats the time, so pruning does not have to read whole backups.
//
// The checksum is verified before the version, and later versions keep the header. A reader can thus
// distinguish a corrupt backup, for which it falls back to an older backup, from a newer format, which it
// rejects. Within a version, only fields that older readers can safely ignore may be added. Version 2 adds
// Topic.Covered and Partition.Records, without which topics would be restored empty. Version 3 adds
// Manifest.Members, without which users would escape the DENY ACLs of their groups. Version 4 adds the
// cut (cut.go), without which transactions would be restored in part. Version 5 adds Position.Finished,
// without which share groups would deliver finished jobs again. Version 6 adds Manifest.Tenants, without
// which their topics would have neither an owner nor limits.
//
// A backup is named <owner>-<sequence>. The owner is the cluster's ordinal among the successive owners of
// the bucket, and the sequence is one more than the highest existing sequence. The order of backups
// therefore never depends on a clock.
//
// The package does no I/O. It is imported by actors/ops/backup and its subpackages.
//
// This package is not part of the supported API.
package manifest
