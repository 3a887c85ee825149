// Package raftactor hosts the Raft groups of a node, and the links to its peers.
//
// A replica is a unit of two actors, the core (package group) and the applier (package applier). The host is
// their supervisor: it starts units, rebuilds failed ones from the write-ahead log, and drives the clock that
// has their timers. It also supervises one link to each peer and the server that accepts the peers'
// links, and it transfers this node's leaderships at a controlled shutdown (controlled_shutdown.go).
//
// It does not know what the groups replicate and nothing of Kafka. Imported by the packages that own
// replicated state, and by the root of the tree.
//
//	Name      raft
//	Parent    the root of the tree
//	Children  group-<name>, each with its applier; server; link-<node>
//	Owns      which groups run here; their incarnations; the one ticker; the peers; the admission queues
//	          for snapshot transfers, throttled and not; which replicas on any node are offline
//	On panic  the host and all groups stop; the root decides
//	Loses     nothing that is not in the write-ahead log
//	Mailbox   one by one
//	Blocks    never
//	Receives  Start, Stop, Describe, Subscribe, SetPeers, Resign (anybody), Deliver, server.Bound,
//	          link.Greeted, link.Noticed (server), link.Up, link.Down, link.Refused (links), group.Awake,
//	          group.Reopen (groups), catchup.Enter, catchup.Leave (catchups), walactor.Appended (wal), rebuild,
//	          restartNetworkChild, checkShutdown, tick, review (itself), health.Changed (the monitor),
//	          DisksChanged (the owner of the disks)
//	Sends     Started, Stopped, Described, Resigned (callers), Offline (Spec.Events), group.Step, group.Tick,
//	          Online (Spec.Events), group.HealthChanged, group.Check, group.ReplicaBack, group.Repair,
//	          group.NodeChanged, group.ReplicaLost, group.Resign (groups), walactor.Append with a tombstone
//	          (wal), catchup.Admitted (catchups), link.Dial, link.SetAddress, link.Leaving, link.Notice,
//	          group.Send (links), and DataLost and the events of links to its subscribers
//
// # The path of a Raft message
//
//	group ─► links (a function: finds the node) ─► outbox of the link ─► peer's server ─► routes ─► group
//
// No turn of the host is on that path. Only a message for a group that does not run here goes to the host,
// which keeps it for a moment if it is small, since the group may be about to start. The commit indexes of
// all groups take the same path, as one list for each peer.
//
// # Failures
//
// A failed unit is rebuilt up to 5 times in 30 s, with exponential backoff. Other groups are not affected. In
// these cases the replica goes offline, of which the host notifies Spec.Events and the peers at once:
//
//	cause                                              the unit is rebuilt
//	its applier hangs                                  when the hung turn has ended
//	its Disk is offline                                when the disk is back; see disks.go
//	the disk is full                                   every 5 s
//	it hangs again, or fails during its probation      as usual
//	it has passed the restart limit                    after 5 s, and then with pauses of up to 30 s
//	its state is inconsistent, or the WAL has failed   never
//
// The replica is online again when it has caught up. During the probation that follows, it leads only if no
// other replica can. The probation starts at 15 s and doubles with each relapse, up to 10 minutes.
//
// A replica with damaged files is on probation too, and gives up its leadership. One whose files cannot be
// opened is offline, but votes. The host drives their repair (repairs.go, group/recopy.go).
//
// This package is not part of the supported API.
package raftactor
