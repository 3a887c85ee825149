// Package shard describes the storage shards of a node, and says which replica is on which.
//
// A shard is a directory with a write-ahead log (WAL) and partitions, and with the actors of package storage
// to work on them. Shards share nothing, so they use several cores and fail separately. A disk is an entry of
// data_dirs, which Kafka calls a log directory. It has one shard or several:
//
//	/disk1            the data directory: the home shard, with the identity of the node and the metadata
//	/disk1/shard-1    a second shard on that disk
//	/disk2            the first shard of another disk
//	/disk2/shard-1
//
// Shards are known by their directory ids, so a disk may be mounted elsewhere. layout.go finds them.
//
// # Where a replica is
//
// A replica has its Raft log and its files on one shard. The home shard keeps the list (datadir.Shards),
// which is durable before a replica writes anything. So a replica whose disk is missing is never taken for a
// new one, which would forget its votes. The list also decides if two shards have the same Raft group.
// A list that is older than one of the shards is refused (datadir.Dir.VerifyList).
//
//	the list names         open shards that have the group   the replica is
//	a shard                any                               on that shard
//	no shard               the home shard                    on the home shard
//	no shard               another                           on that shard; its record was dropped too early
//	no shard               none                              new
//
// # Disks that fail
//
// The shards of a further disk share a Condition, and go offline together. Their replicas keep their places
// until the cluster gives them new ids. A path at which a disk has been is never written to while it is
// empty, unless datadir.Format has marked it. A failure on the disk of the data directory stops the node,
// except that a shard there which is missing or damaged at the start fails alone (Layout.FailAlone).
//
// Another shard that has the group or its directory has a leftover, as after a move (actors/partition/mover).
//
// The package has no actor; actors/partition/disks opens the shards. It is not part of the supported API.
package shard
