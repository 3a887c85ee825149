// Package metadata keeps the cluster's metadata on this node, as KRaft does in Kafka. It replicates changes
// through the metadata log, which is a Raft group of its own, and publishes the resulting image. The broker
// that leads the metadata log is the controller.
//
//	actor     metadata
//	parent    broker
//	children  none
//	owns      the pending proposals, the subscribers, this broker's block of producer ids
//	on panic  stopped; the broker builds a new one, which finds the group running and starts from the
//	          newest published image. Subscribers watch it and subscribe again
//	loses     open proposals: their callers are told that the outcome is unknown. The rest of a block of
//	          producer ids, which stay unused. What peers have reported: they are asked again
//	mailbox   one by one
//	blocks    on disk, for one small file: when the node hears of a cluster, bootstraps or joins one, and
//	          before it starts the metadata log; and when the addresses of the nodes change
//	receives  Submit, AwaitPeers, Subscribe, AllocateProducerID, Announce, DescribeQuorum, Bootstrap,
//	          DiskReplacementChecked; raftactor.Started, raftactor.Described, raftactor.Offline;
//	          group.Proposed, group.LeaderChanged, group.CaughtUp, group.MembersDescribed,
//	          group.ReplicaDescribed; link.Up, link.Down, link.Greeted, link.Refused, link.Noticed,
//	          link.Incoming, link.Returned; applied, tick, flush, sweep, rejoin, checkRegistration,
//	          logWaitReason, leave, peerWaitExpired, recount, Discovered, discover, listenExpired,
//	          pollPeers, deposed, startAgain, versionWaitExpired; raftactor.Online
//	sends     raftactor.Start, raftactor.Describe, raftactor.Subscribe, raftactor.SetPeers; group.Propose,
//	          group.Want, group.DescribeMembers, group.DescribeReplica; link.Call, link.Notice, link.Answer;
//	          Submitted, PeersAwaited, ImageChanged, ProducerIDAllocated, QuorumDescribed, BootstrapAccepted,
//	          CheckDiskReplacement, ControllerChanged; raftactor.Offline, raftactor.Online
//	          and Removed to its parent
//
// # Parts
//
// Actor carries a change from its request to its answer (submit.go, forward.go), registers this broker
// (registration.go), and starts the local replica (local_replica.go, with the table of logPhase). It also
// holds the inboxes of its replies and events. A part knows only lower parts, and gets the image and the
// phase as a logState.
//
//	proposals       proposals.go         the changes in progress
//	producerIDs     producer_ids.go      this broker's block of producer ids
//	subscribers     publish.go           who is told of each image
//	versionWaits    await_peers.go       waits for the images of other nodes; versionCalls has their waits
//	dataDirectory   stale_directory.go   what the data directory records about this node
//	statusExchange  bootstrap_status.go  the bootstrap status of this node and of its peers
//	peerAddresses   peer_addresses.go    the addresses that the links and the disk have
//	search          discover.go          the rounds of discovery requests
//	logMembers      voters.go            the target membership of the log; unregister.go has its removals
//	voterPoll       pending_voters.go    the voters that the local replica knows
//
// # Bootstrapping or joining a cluster
//
// A node with the setting join asks to be accepted, and never bootstraps; see package discovery. A node
// without a peer port bootstraps a cluster of one at once. A node with peers and an empty data directory
// waits until it knows whether a cluster exists; bootstrap.go has the decision table. Nodes send each other
// their bootstrap status whenever it changes and whenever a link comes up, so there is no polling and no
// timeout. Current.WaitReason says which nodes this one waits for, and a long wait is also logged.
//
//	fresh ── all are empty ───> initial voter ── the log has a cluster id ──> member
//	  └───── a peer is a member ──> registered through it ── has the image ─────┘
//
// A bootstrapping node records the initial voters in its data directory before its replica starts, so that
// it uses the same voters after a crash. A joining node records the incarnation that the cluster gave it:
// its replica has a Raft id that was never used, and gets the whole log from the leader. All brokers are
// members of the metadata log, up to five as voters (see placement.Voters). A joining broker is
// promoted only when it has caught up, and Current.PendingVoters lists it until then.
//
// # Removing a broker or replacing its disk
//
// Once actors/ops/reconciler has drained a broker, the broker is demoted to a learner and then
// unregistered (unregister.go). A broker with a new, empty disk is registered only if the other brokers
// have all its data (disk_replacement.go). A controlled shutdown changes no metadata, and the broker stays
// registered: see raftactor/controlled_shutdown.go.
//
// # Forwarding to the controller
//
// A broker that is not the controller forwards changes to it in a link.Call. If it does not know the
// controller, it forwards them to a cluster member that may. The response carries the version of an image
// that includes the change, and the caller is answered when the local image has reached that version. A
// call that was not sent is retried until its deadline. A call whose response was lost is retried only if
// the request is idempotent. onDeposed covers a controller that stalls while its link stays up.
//
// # From request to image
//
//	caller       metadata       group core            applier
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
// The applier sends applied before Proposed. So a caller that gets Submitted finds the change in the image,
// and any message that it then sends to a subscriber arrives after the ImageChanged. With AwaitPeers, the
// caller then waits until the images of the other nodes have the change too: see await_peers.go.
//
// # Snapshots
//
// The state machine is the image; its only files are snapshots. A checkpoint writes the whole image to a file
// of its own and keeps only the name and checksum of that file, since every file of the WAL
// begins with a copy of all checkpoints:
//
//	metadata/<index of the last command, 20 digits>.snapshot    format: see package metadatapb
//	metadata/<the same>.snapshot.copy                           read if the first is damaged
//	checkpoint   | version 1 | index u64 | size u64 | crc32c u32 of the file |    big endian
//
// Snapshots older than the one that a restart would use are removed. Other files are left alone.
//
// A node that has data and a peer port starts the log only after a peer has responded or a timeout has
// passed, because its directory may be a stale copy. If the directory is known to be a copy, the node waits
// for its configured peers without a timeout, and logs that. See stale_directory.go.
//
// # What it does not do
//
// The package does not parse Kafka requests, does not validate changes (package controller does), and does
// not know the leader or ISR of a partition. It is imported by actors/partition/replicamanager, the request
// packages and actors/broker.
//
// This package is not part of the supported API.
package metadata
