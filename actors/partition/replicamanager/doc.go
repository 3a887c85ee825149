// Package replicamanager starts and deletes the partition replicas of this node, and tracks the leader and
// ISR of every partition of the cluster. It also drives reassignment, preferred leader election, retention
// and unclean recovery.
//
//	actor     partitions
//	parent    broker
//	children  partition-<topic>-<index>, mover-<topic>-<index>, cleaner
//	owns      the tables of replicas and of leaders; requests that wait for leaders; the retention sweep;
//	          leader announcements; leadership transfers; reassignment completion; quorum-loss checks;
//	          the places of the replicas on the shards, their moves, pins and write rates
//	on panic  stopped with its children; the broker builds a new one, which reads the image again and
//	          finds its groups running
//	loses     requests that wait for leaders, a leadership transfer or a quorum-loss check: they are
//	          answered, and their callers retry; the times since which nodes have been unreachable;
//	          unfinished copies to other shards, which begin again; the write rates; the disks of
//	          replicas that do not exist yet
//	mailbox   one by one
//	blocks    on disk at its start, while it looks for unused directories and saves the records of unknown
//	          partitions, 4 MiB at a time; with several shards, while it records where replicas are or go
//	receives  Reconfigure, GiveUpDisk, sweepFolders, placeAgain, AlterLogDirs, walactor.Appended,
//	          metadata.ImageChanged, metadata.Submitted, metadata.CheckDiskReplacement, AwaitLeaders,
//	          TransferLeadership, ForceRemove, partition.Led, partition.Deleted, sweep, group.Proposed,
//	          group.Transferred, group.ReplicaDescribed, raftactor.Stopped, raftactor.Started,
//	          raftactor.Described, raftactor.Offline (of witnesses), rebuild, clean, announce,
//	          refreshLeaders, balance, checkWitnesses, complete, checkQuorumLoss, stateDeadline, link.Up,
//	          link.Down, link.Noticed, link.Incoming, link.Returned, retryBarrier, transferQueued,
//	          walactor.Loaded, copyStray, link.Relayed, health.Changed, tick
//	sends     DiskGivenUp,
//	          LeadersReady, Moved, ForceRemoved, metadata.DiskReplacementChecked, partition.SetMembers,
//	          partition.Delete, group.Propose (retention, expiry, Confirm), group.Transfer,
//	          group.DescribeReplica, raftactor.Start, raftactor.Stop, raftactor.Describe (witnesses);
//	          metadata.Submit; link.Notice, link.Call, link.Answer; walactor.Load, walactor.Append,
//	          janitor.Unregister, LogDirsAltered
//
// The metadata image assigns replicas to this node. The manager compares the image with its table, starts
// missing replicas and deletes those that are no longer assigned. A topic that is deleted and recreated
// uses the same directory name, and so does a partition that returns to this node with another replica id.
// The new replica waits until the old one is gone.
//
// # Parts
//
// Actor follows the image (reconcile.go, hosting.go), takes the steps of a move between shards
// (move_switch.go), and runs periodic checks (periodic_checks.go). The state belongs to its parts:
//
//	clusterView       cluster_view.go         the image, and which nodes are reachable
//	groupIndex        group_index.go          the partition, replica and witness of each Raft group
//	shardPlaces       shards.go               the list of the shards on which the groups are
//	replicaActors     replica_actors.go       the actors of the replicas, and their states
//	leaderTracker     leader_tracking.go      the leaders; has announcer and leaderWaiters
//	leaderBalancer    leader_balance.go       the leaderships that are to go to other nodes
//	pendingTransfers  leadership_transfer.go  the transfers that clients wait for
//	moveRequests      move_requests.go        the disks that clients have named, and the pins
//	shardPlanner      move_plan.go            the moves between shards, and the load that they follow from
//	unknownGroups     stray_records.go        the groups whose records are being saved
//	leftovers         leftovers.go            the copies on other shards, and the movers
//	strays            strays.go               the directories without a replica
//	witnesses         witnesses.go            the local witnesses
//	reassignments     reassignment.go         the read barrier, and the reports to the controller
//	recovery          unclean_recovery.go     the quorum-loss checks, each a quorumCheck
//	retention         retention.go            the deletions that are proposed
//
// # Reassignment
//
// The image has the target replicas of each partition (KIP-455). Every replica passes them to its Raft
// group in a group.Want, and the leader makes the membership changes. New replicas start when the image
// lists them. When the group has its target membership, the leader has a quorum confirm its leadership and
// reports the completion to the controller. The image then drops the old replicas, and their nodes delete
// them. In the code, that is ensureHosted, then reassignments.syncGroup and maybeComplete, then retire.
//
// Images lag and reports are delayed. Four rules keep that from deleting a voter, and
// reassignment_model_test.go shows that each is needed (its flag -model-faults enlarges the search):
//
//   - The controller accepts a completion only for the current assignment epoch (image.Partition.Epoch).
//   - The manager reports only when the group has the target of that epoch. The group ignores older ones.
//   - A quorum confirms the leader after that, also before a dismissed witness is reported to have left.
//   - A new leader changes no members until a read barrier has shown that its image is current; see
//     target_members.go.
//
// Epochs are 0 until the metadata uses image.PlacementFormat, and only the last two rules have an effect.
// A report that is delayed while the target changes and changes back can then be mistaken for a later one.
//
//	image                 the local replica          Raft group               next
//	lists a new replica   starts without members     learner, then voter      the leader reports completion
//	target without ours   keeps serving              replaces our replica     the leader reports completion
//	has dropped ours      is deleted                 no longer has it
//	names a new group     stops; if it is a seed,    starts with the seeds    the others join, as above
//	                      a new one adopts its log   as initial voters
//
// # Moves between shards
//
// Such a move concerns only this node: the image, the replica id and the Raft group stay the same.
//
//  1. A client names a disk (move_requests.go), a disk is drained, or the load is uneven (shard_balance.go).
//  2. shardPlanner derives the moves and their destinations on each tick (move_plan.go).
//  3. A mover copies the log while the replica runs. The replica then stops, and the WAL of the destination
//     gets its Raft state (move_switch.go, which has a table of the phases).
//  4. The list of shards names the destination, which commits the move. The replica starts there.
//  5. The source is a leftover now, and is removed (leftovers.go).
//
// # Unclean recovery
//
// A partition that has permanently lost its quorum gets a new group by a forced reconfiguration. A node
// collects the states of the reachable replicas, chooses the most up-to-date ones as seeds (the initial
// voters, which keep their logs), and asks the controller for a new Raft group. That is automatic if no
// acknowledged record can be lost. Otherwise it takes a ForceRemove, which "chronik-server cluster
// remove-node ID --force" sends. unclean_recovery.go lists the steps.
//
// # ISR
//
// The Raft leader of a partition shrinks and expands the ISR by itself, without the controller: see
// raftactor/group/isr.go for the rules and actors/partition/isr.go for the effects. The manager receives
// each change as partition.Led and announces it, so that every broker can answer Metadata requests.
//
// # Controlled shutdown
//
// Unlike in Kafka, the controller takes no part in a controlled shutdown. The broker
// (actors/broker/controlled_shutdown.go) asks the Raft host to transfer its leaderships to other nodes
// (raftactor/controlled_shutdown.go), and stops this manager only after that. The managers announce the new
// leaders like any others, and their preferred leader election skips a node that is shutting down
// (Peers.Leaving). Once the restarted node is back in the ISR, preferred leader election returns its
// leaderships.
//
// # Maintenance
//
// A node in image.Maintenance transfers each leadership that it has or wins to a voter in the ISR whose node
// is not in maintenance, and keeps it if there is none. It still campaigns, so that availability does not
// suffer. Other leaders transfer to it only if they have to go and have no other choice. See
// leader_balance.go and raftactor/group/successor.go.
//
// # Announcements
//
// Nodes tell each other which partitions they lead, and with which ISR. Changes go to every reachable node
// after a few milliseconds. A full sync, which lists all partitions that the sender leads, goes to a node
// whose link has just come up or that requests one. A node requests one after its start, and when it has
// not known the leader of a partition for a while. Announcements are sent as link.Notice and stay in order.
// Without a link they go through a third node, and each change of the path causes a full sync.
// In the layouts below, numbers are uvarints in their shortest form, and lists of brokers are ascending.
//
//	announcement  | version 1 | flags | count (at most 4096) | changes ... |
//	              flags: bit 0 first of a full sync, bit 1 last of it, bit 2 asks for one
//	change        | group | epoch | 1 | brokers in ISR  | learner brokers    |   the sender leads
//	              | group | epoch | 0 |                                          it led and stepped down
//	brokers       | count (at most 64) | ids ... |
//	transfer      | version 1 | kind 1 | group | replica |     a link.Call: transfer leadership to replica
//	state request | version 1 | kind 2 | count (at most 1000) | groups ... |       a link.Call, answered with:
//	response      | version 1 | count | states ... |           of the replicas that could answer
//	state         | group | replica | flags | last term | last index | checkpoint | count | memberships ... |
//	              flags: bit 0 leads, bit 1 is installing a snapshot, bit 2 is a witness,
//	              bit 3 is group.ReplicaState.HasFormerLog, bit 4 abstains, bit 5 bounds follow
//	bounds        | flags | term and index of the floor | term and index of the ceiling |
//	membership    | index | voters | outgoing voters | learners |   each: | count (at most 64) | ids ... |
//
// # What it does not do
//
// The manager leaves the choice of nodes and shards to package placement, and records do not pass through it.
// The package is imported by actors/broker and the request packages.
//
// This package is not part of the supported API.
package replicamanager
