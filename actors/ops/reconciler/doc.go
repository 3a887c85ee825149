// Package reconciler repairs and balances the cluster. On the controller it observes the nodes, runs the
// planner of actors/metadata/placement, and submits the moves. On every node it tracks which peers are
// reachable, and reports the sizes and the traffic of the local replicas. A node without peers has it only
// with several shards, for the Report and for a rebalance on request.
//
//	actor     reconciler
//	parent    broker
//	children  none
//	owns      the times since which nodes are up or down; their usage; the last plan
//	on panic  stopped; the broker builds a new one, which plans again from the image
//	loses     its observations, so a repair that has not begun waits for reconciler.repair_after again;
//	          pending Describe requests, which are answered with an error
//	mailbox   one by one
//	blocks    on disk, to read its free space; a round takes time in proportion to the partitions
//	receives  Describe; metadata.ImageChanged, metadata.ControllerChanged,
//	          metadata.Submitted; replicamanager.ForceRemoved; link.Up, link.Down, link.Incoming,
//	          link.Returned; health.Changed; round, look
//	sends     Described; metadata.Subscribe, metadata.Submit; replicamanager.ForceRemove;
//	          raftactor.Subscribe; link.Call, link.Answer
//
// Everything that has to outlive a controller is in the image: the states of the nodes, which of them have
// failed, whether balancing has begun, and the running moves. Commands store an intent there and then only
// read the Report. The controller checks each move against the newest image, and drops it if it is stale.
//
//	operator ── intent ──> image ──> placement.Reconcile ── moves ──> image ──> Raft groups
//	                         ^              ^                                       │
//	                         │       liveness, usage                                │
//	                         └───────────────────── completed ──────────────────────┘
//
// A round follows each change of the image or of a link. Otherwise rounds are a second apart while there is
// work, and half a minute apart in a steady cluster, or up to five minutes with many partitions.
//
// # Calls between nodes
//
// The body of a call is one byte for its kind, followed by JSON. A poll carries the controller's Report
// without the list of moves, and is answered with the node's usage. The other kind asks for the whole Report.
//
// A poll also tells a node with several shards the sizes of the replicas that it has to copy, so that it
// finds disks with room for them. A plan with new ones is held until that poll has ended.
//
// The package is imported by actors/broker and by the packages that show its Report.
//
// This package is not part of the supported API.
package reconciler
