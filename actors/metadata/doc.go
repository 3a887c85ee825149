// Package metadata keeps the cluster's metadata on this node. It replicates changes through the metadata log,
// which is a Raft group of its own, and publishes the resulting image.
//
//	actor     metadata
//	parent    broker
//	children  none
//	owns      the proposals under way, the subscribers, this broker's block of producer ids
//	on panic  stopped; the broker builds a new one, which finds the group running and starts from the
//	          newest published image. Subscribers watch it and subscribe again
//	loses     open proposals: their askers are told that the outcome is unknown. The rest of a block of
//	          producer ids, which stay unused. What peers have reported: they are asked again
//	mailbox   one by one
//	blocks    on disk, for one small file: when the node hears of a cluster, founds or joins one, and before
//	          it starts the metadata log
//	receives  Submit, Subscribe, AllocateProducerID, Announce, DescribeQuorum, Found, Spared;
//	          raftactor.Started, raftactor.Described, raftactor.Offline; group.Proposed, group.LeaderChanged,
//	          group.CaughtUp, group.MembersDescribed, group.StandingDescribed; link.Up, link.Down,
//	          link.Greeted, link.Refused, link.Noticed, link.Incoming, link.Returned; applied, tick, flush,
//	          sweep, rejoin, forsaken, remark, leave, unheard, recount
//	sends     raftactor.Start, raftactor.Describe, raftactor.Subscribe, raftactor.SetPeers; group.Propose,
//	          group.Want, group.DescribeMembers, group.DescribeStanding; link.Call, link.Notice, link.Answer;
//	          Submitted, ImageChanged, ProducerIDAllocated, QuorumDescribed, Founding, Spare;
//	          raftactor.Offline and Removed to its parent
//
// # Joining or founding a cluster
//
// A node without peers is a cluster of one, at once. With peers, a node whose data directory is empty waits
// until it knows whether there is a cluster: see forming for the table. Nodes report their state to each
// other whenever it changes and whenever a link comes up; there is no polling and no timeout. Current says
// which nodes this one waits for, and so does the log if it takes long.
//
//	fresh ── all are empty ───> founded ── the log has a cluster id ──> member
//	  └───── a peer is a member ──> registered through it ── has the image ──┘
//
// A founding node records the founders in its data directory before its replica does anything, so that after
// a crash it begins with the same voters. A joining node records the incarnation that the cluster gave it:
// its replica has an id that was never used and gets everything from the leader. All brokers are members of
// the log, the first five of them as voters. One that joins votes when it has caught up; Current.Voteless
// names it until then.
//
// # Requests on other nodes
//
// A broker that does not lead the metadata passes changes on to the leader, by a call on the link. If it does
// not know the leader, it asks a member of the cluster that may know. The outcome carries the version of the
// image that has the change, and the asker is answered when the image on this node has reached that version.
// A call that was not sent is repeated until the deadline; one whose answer was lost is repeated only if that
// does no harm.
//
// # From request to image
//
//	asker        metadata       group core            applier
//	  │ Submit      │               │                    │
//	  │────────────>│ Propose       │                    │
//	  │             │──────────────>│ Preparer: plan     │
//	  │             │               │ against the tail   │
//	  │             │               │ ... committed ...  │
//	  │             │               │───────────────────>│ Machine: Apply, publish the image
//	  │             │<──────────────┼─── applied ────────│
//	  │             │<──────────────┼─── Proposed ───────│
//	  │             │──> ImageChanged to subscribers     │
//	  │<── Submitted│
//
// The applier sends applied before Proposed. So whoever gets Submitted finds the change in the image, and
// subscribers have been told before anybody who is asked afterwards.
//
// # Machine
//
// The state machine is the image; its only files are snapshots. A checkpoint writes the whole image to a file
// of its own and keeps only the name and checksum of that file, since every file of the write-ahead log
// begins with a copy of all checkpoints:
//
//	metadata/<index of the last command, 20 digits>.snapshot    format: see package metadatapb
//	checkpoint   | version 1 | index u64 | size u64 | crc32c u32 of the file |    big endian
//
// Snapshots older than the one that a restart would use are removed. Other files are left alone.
//
// A node with data and a port for peers starts the log only once it has heard from another node, or has
// waited for that: its directory may be an older copy. One that is known to be a copy waits for its
// configured peers without end, and says so. See hearing.go.
//
// # What it does not do
//
// It does not know Kafka's protocol, does not decide which changes are valid (package controller does), and
// does not know who leads a partition. Imported by actors/replicamanager, the request packages and
// actors/broker.
package metadata
