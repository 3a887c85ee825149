// Package storage is the actor that opens a data directory and supervises the write-ahead log, the janitor,
// the sorter and the scrubber.
//
//	Card
//	Name      storage
//	Parent    broker
//	Children  wal, janitor, sorter, scrubber
//	Owns      the lock of the data directory; hands the datadir.Dir to its parent with Opened
//	On panic  the node stops
//	Loses     nothing
//	Mailbox   one by one
//	Blocks    on disk, while it opens the data directory and replays the write-ahead log; every two seconds
//	          for one small file, if other nodes have written, or to see that a further disk is still mounted;
//	          while it deletes replaced data
//	Receives  janitor.Register, Unregister, Copied, Wanted, Seal, CheckpointNow (for the janitor),
//	          CaughtUp, Recovered (broker), walactor.Failed (wal), rebuild, flushPeers (private)
//	Sends     Opened (Config.Opened or parent), Failed (parent), and messages for the janitor, passed on
//
// At its start the actor locks the data directory, checks its identity, replays the write-ahead log (WAL),
// spawns its children and sends Opened to its parent. If a step fails, it sends Failed with an explanation
// for the operator, or with a DamagedShardError, which a cluster can repair. It also sends Failed, once, when
// the WAL can no longer be written. The node must stop then, or take a further disk offline, because the
// writes that it would acknowledge might not be durable.
//
// A janitor that panics is rebuilt. Raft groups do not notice: they register with storage, which repeats the
// registrations to the new janitor. If the janitor keeps failing the node stops, since the WAL would grow
// without bound. The same holds for the sorter and the scrubber.
//
// The packages below this one that need no actors are vfs (the file system), wal (the WAL), partitionlog (the
// segments of a partition), datadir (lock and identity), bucket (object storage) and archive (the layout of
// the bucket). sharedlog finds batches in the WAL. walactor, janitor, sorter and scrubber are the children.
//
// This package is not part of the supported API.
package storage
