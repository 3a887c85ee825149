// Package disks is the actor that opens and supervises the storage shards of a node other than its data
// directory. A node with one shard does not have it. Package storage/shard describes shards.
//
//	actor     disks
//	parent    broker
//	children  storage-<n>, one for each further shard, with the children of storage
//	owns      the file with the durable positions of the shards
//	on panic  the node stops
//	loses     nothing
//	mailbox   one by one
//	blocks    on the disk of the data directory, for one small file: at its start, and every second in which
//	          a shard has written. It never touches another disk
//	receives  storage.Opened, storage.Failed (children), janitor.CheckpointNow (broker),
//	          janitor.CheckpointsMade (janitors), tick (itself)
//	sends     Opened (Options.Opened), storage.Failed (parent), janitor.CheckpointNow (janitors),
//	          raftactor.DisksChanged (raft),
//	          janitor.CheckpointsMade (broker), walactor.Append (the WAL of the data directory)
//
// # Failures
//
// A failure of a shard takes its disk offline: the actor stops the shards of that disk, and the Raft host
// their replicas. Only these failures stop the node: that of a shard on the disk of the data directory, the
// refusal of a disk that the node has never used, and a data_dirs that does not fit the list of shards.
// A shard in the data directory that is missing at the start, or damaged in a cluster, costs only its
// replicas.
//
// # Older copies
//
// A shard that was restored from a backup is consistent in itself, but has forgotten votes and
// acknowledgements. So the data directory records how far each shard has come, as peers record it for the
// data directory (marks.go).
//
// This package is not part of the supported API.
package disks
