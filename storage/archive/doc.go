// Package archive defines the layout of a cluster's data in a bucket, for tiered storage and backups: the
// names of the objects, and which cluster owns the prefix.
//
//	owners/0000000001                     the first owner of the prefix; each takeover adds an object
//	owners/0000000002.settled             the restore by that owner is complete
//	owners/0000000003.claim-<id>          a cluster is about to write that owner
//	owners/4294967295                     the prefix is encrypted; see encryption.go
//	age-keyring/...                       see cmd/extensions/agebucket
//	<cluster>/topics/<topic>-<topic id>/<partition>/<base>-<end>-<owner>-<unique>.log      record batches
//	<cluster>/topics/<topic>-<topic id>/<partition>/<base>-<end>-<owner>-<unique>.index    their index
//	<cluster>/topics/<topic>-<topic id>/<partition>/<kind>-<owner>-<unique>.list           a segment list
//	<cluster>/nodes/<node id>/<owner>-<unique>[.refused]                                   see clones.go
//	<cluster>/nodes/owner-<owner>/<milliseconds>                                           a heartbeat
//	<cluster>/backups/...                 see actors/ops/backup
//	<cluster>/verifications/...           see actors/ops/backup/jobs
//
// <cluster> is the id of the first owner, so that a restore moves nothing. <base> is the first offset of a
// remote segment and <end> the one after its last, 20 digits each. <owner> is the number of the owner that
// wrote it. <unique> is the id of the Raft group and a number that is drawn for each attempt: nothing is ever
// overwritten, and two leaders that upload the same offsets do not meet. The .log is a segment in Kafka's
// format. The .index is written after it, so a segment that has one is whole; storage/partitionlog has its
// format.
//
// # Owners
//
// A prefix belongs to the owner with the highest number, and only that cluster writes and deletes objects. An
// owner object is created by a conditional write, so only one of two competing clusters wins. For services
// without such writes, a claim comes before it (owner_claim.go). It is text:
//
//	chronik-owner 1
//	cluster <id>
//	root <id of the first owner>
//	crc32c <of the lines before, 8 hexadecimal digits>
//
// If an object in owners/ is missing or damaged, its content is inferred from the rest of the prefix, and the
// owner writes it again (owner_recovery.go).
//
// # Segment lists
//
// An owner removes only the segments that it has written or adopted, and none that it has abandoned. Lists of
// the kinds "adopted" and "abandoned" say which those are. They are text too:
//
//	chronik-segments 1
//	end <offset at which the adoption ends, else 0>
//	<base>-<end>-<owner>-<unique>         one line for each segment
//	crc32c <of the lines before>
//
// Each list is stored twice, under two values of <unique>, so that either object may be lost.
//
// # What it does not do
//
// It does not know which segments a partition has: that is the replicated state of the partition. Only a
// restore, which has no such state, goes by the objects (Inspect). Its functions wait for the bucket, so no
// actor calls them in a turn. Imported by actors/partition/tier, actors/partition/remotefetch,
// actors/ops/backup and actors/broker.
//
// This package is not part of the supported API.
package archive
