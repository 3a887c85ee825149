// Package manifest is the format of a backup: the metadata of a cluster, and the list of its record chunks.
//
//	| "CHRKBACK" | version u32 | time i64 | length u64 | crc32c u32 | zstd frame ... |
//	  8 bytes      1 or 2        ms, UTC    of the frame   of the 28 bytes before it, and the frame
//
// Numbers are big endian. The frame holds a Manifest as JSON, so `tail -c +33 FILE | zstd -d` shows it
// without this program. The time is in the header too, so that finding old backups does not take reading
// them.
//
// The checksum is checked before the version, and later versions keep the header. That tells a damaged
// backup, in whose place an older one is taken, from one of a newer program, which is refused. Within a
// version fields are only added, and only such that an older program can do without. Version 2 adds
// Topic.Covered and Partition.Records, without which an older program would restore topics empty. Version 3
// adds Manifest.Members, without which users would escape the DENYs of their groups.
//
// A backup is named <owner>-<sequence>: the number of the cluster among the owners of the bucket, and one
// more than the highest sequence there was. The order of backups never depends on a clock.
//
// The package is pure. Imported by actors/backup and the packages below it.
package manifest
