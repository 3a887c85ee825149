// Package health grades the nodes of a cluster by their progress, so that a node that hangs is handled like
// one that died.
//
// Each node has a Monitor. It is no actor and uses no disk, so it works while either hangs. It runs on the
// goroutines that send the pings, and on a timer. It compares the node's own measurements with those of its
// peers, and sends both the measurements and its Grade with each ping. If the Monitor stops, the pings stop
// too, and the peers consider the node dead.
//
//	grade          the node                                      what follows
//	OnProbation    was unhealthy or frozen a short while ago     It gets no leaderships back.
//	PartlyLinked   lacks a link to a node that others reach      It transfers leaderships to healthier nodes.
//	Impaired       has a full disk, or a much slower one         The same, and it is not ready.
//	Stalled        has a hung disk or actor, or one-way links    The same, and its peers vote its leaders out.
//
// raftactor/group/health.go moves the leaders. A node whose hang lasts asks its owner for a restart.
//
// Probations hold back fewer than half of the nodes, and get shorter again with time; see probation.go.
//
// A further disk gets a DiskState instead, which concerns only the replicas on it; see disks.go.
//
// Delays count only in comparison. A cause that the other nodes share, or that no other node could relieve,
// is Tolerated: it is reported, and changes no grade. Time in which the process did not run does not count.
//
// A report is the JSON of the type report, in a link.Notice. Unknown keys are ignored. A peer of an older
// version sends none; it has the grade Healthy, and is not used for comparisons.
//
// The package knows nothing of Raft groups or Kafka, and is not part of the supported API.
package health
