// Package datadir opens a data directory: it locks it against a second process, and reads its identity, or
// writes it on first use. A directory that belongs to another node or cluster, to another program, or to a
// newer version is refused with an error that says what to do.
//
//	.lock             held while the node runs; contains the process id
//	meta.properties   the identity, in the format of Kafka's file of that name:
//
//	# crc32c 5d1f03a2                        of the keys and values, as in all text files: see checksum.go
//	# Identity of a Chronik data directory. Written by the node; do not edit.
//	format=chronik
//	version=1                                2 once a replica has been on another shard, and in those shards
//	node.id=1
//	directory.id=oFoBAm9dTbCUnMPJOFGHZg      generated on first use, never changes
//	cluster.id=MkU3OEVBNTcwNTJENDM2Qk        missing until the node has formed or joined a cluster
//	founders=1:oFoBAm9dTbCUnMPJOFGHZg,2:...  the initial voters, if the node bootstrapped the cluster
//	incarnation=1                            of the node's metadata replica; missing until it has one
//	heard=1,2                                members of a cluster that this node has heard of, until it is one
//	wal.dir=/fast/chronik                    where the write-ahead log was last; missing if it is wal in here
//	replaces=kq0T3xVwQ2GdLr8yUu5ZtA          the damaged directory whose files are still kept
//	salvaged=true                            until all replicas have started after a salvage
//	losses=the salvage of node 1 has ...     reports that the metadata has not stored yet: see losses.go
//	shard.of=kq0T3xVwQ2GdLr8yUu5ZtA          only in a further shard of a node: see shard.go
//	shards.owner=kq0T3xVwQ2GdLr8yUu5ZtA      what its shards name there, if that is not directory.id
//	shards.generation=7,5d1f03a2,oFoBA...    how often the list of shards has changed: see generation.go
//	copy.knows=2,3;oFoBA...,kq0T3...         the nodes and directories that a copy knew when it was found
//	birth=1798300000123456789                when this file was made, by which a copy is known: see copied.go
//
//	wal.history       the durable position of the write-ahead log (WAL), and the recent starts: see history.go
//
//	peers.seen        the durable positions that other nodes have reported: see peers.go
//
//	peers.addresses   the Raft addresses of the cluster's nodes: see addresses.go
//
//	shards.properties, shards.seen   the further shards, their replicas and their positions: see shard_list.go
//
//	moves.properties  the moves between disks that clients have requested: see moves.go
//
//	pins.properties   the replicas that stay where clients have put them: see pins.go
//
//	NAME.copy         the second copy of meta.properties, wal.history, peers.addresses and shards.properties
//
//	.formatted        on a new disk in the place of a former one, until it has an identity: see shard.go
//
//	.replaced-ID      the data of a damaged member, until it has a new copy: see replace.go
//
//	.removed-ID       the former contents, if the node was removed and has joined again: see set_aside.go
//
// Keys that this version does not know are kept. The file is replaced as a whole, by rename, so a crash
// leaves either the old or the new one.
//
// Dir has the identity and the list of shards. Its parts know nothing of it: folder handles the files,
// historyFile owns wal.history, and peerTable owns peers.seen.
//
// # Directories that have lost data
//
// Operators forget to mount a volume, copy half a directory, or restore an old backup. A WAL that has lost
// its end looks like one that never got further. So the node records the durable position outside the WAL:
// whenever a WAL file is started, before anything is written to it, and when the WAL is closed. A directory
// of an older version has no such record; then it is only known that a WAL must exist if any other data does
// (Used).
//
// An older copy of the whole directory is consistent in itself. So nodes report their durable positions to
// each other. Before a node sends a peer anything else, it compares its directory with the position that the
// peer has recorded for it.
//
// The package reads no other file of the directory, and deletes only what is replaced. Imported by the
// storage actor, the broker and tools.
//
// This package is not part of the supported API.
package datadir
