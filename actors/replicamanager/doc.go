// Package replicamanager manages the partition replicas of this node and knows the leaders of all partitions
// of the cluster.
//
//	actor     partitions
//	parent    broker
//	children  partition-<topic>-<index>, cleaner
//	owns      the tables of replicas and of leaders; who waits for leaders; the retention sweep; the news of
//	          leaders for other nodes; leadership transfers; the ends of reassignments
//	on panic  stopped with its children; the broker builds a new one, which reads the image again and
//	          finds its groups running
//	loses     requests that wait for leaders, for a leadership transfer, or for partitions without a majority:
//	          they are answered, and repeated; since when nodes have been silent
//	mailbox   one by one
//	blocks    on disk at its start, while it looks for unused directories
//	receives  metadata.ImageChanged, metadata.Submitted, metadata.Spare, AwaitLeaders, Handover, Forsake,
//	          partition.Led, partition.Deleted, sweep, Retain, group.Proposed, group.Transferred,
//	          group.StandingDescribed, raftactor.Stopped, raftactor.Started, raftactor.Described,
//	          raftactor.Offline (of witnesses), rebuild, clean, resubscribe, announce, doubt, balance, seat,
//	          complete, examine, gathered, link.Up, link.Down, link.Noticed, link.Incoming, link.Returned
//	sends     LeadersReady, Moved, Forsaken, metadata.Spared, partition.SetMembers, partition.Delete,
//	          group.Propose (retention, expiry, Confirm), group.Transfer, group.DescribeStanding,
//	          raftactor.Start, raftactor.Stop, raftactor.Describe (witnesses); metadata.Submit; link.Notice,
//	          link.Call, link.Answer
//
// The image says which replicas this node should have. The manager compares the topics of the image with its
// table, starts missing replicas and deletes superfluous ones. A topic that is deleted and created again uses
// the same directory name, and so does a partition that comes back to this node with another replica id; the
// new replica waits until the old one is gone.
//
// # Reassignment
//
// The image says which replicas a partition is to have (Target). Every replica passes that on to its group
// (group.Want), and the one that leads takes the steps. New replicas start when the image lists them. Old
// ones are deleted when the image has dropped them, which happens after the leader has told the controller
// that the group has its new members. Before it tells, a majority of them confirms that it still leads.
//
// Neither Want nor that report names the image that it comes from. So a report that is held up while the
// same move is ordered and called off again is taken for the later one, and a leader whose image lags works
// towards older members. Either can have voters deleted.
//
//	image                  this node                 group                     next
//	lists a new replica    it starts, no members yet learner, then voter       the leader says: completed
//	target without ours    it goes on serving        replaces and drops ours   the leader says: completed
//	dropped ours           it is deleted             is without it
//	names another group    it stops, and another     founded by what is left    the others join, as above
//	                       one takes over its log    of the old one
//
// The last row is for a group that has lost its majority for good. The node that examines such a group is one
// that has a replica without a leader of which some members are gone, or one that is asked to do without a
// broker (Forsake). It asks all replicas that can be reached for their state (group.Standing), decides what
// follows (controller.Inquiry), and tells the controller:
//
//	asker                     nodes with replicas          controller                 image
//	groups ... ─────────────► who votes, how far the
//	                          log reaches
//	judges ◄──────────────────
//	controller.Succeed ──────────────────────────────────► does it hold still? ─────► another group, founded by
//	                                                                                   those who are named
//
// # Announcements
//
// Nodes tell each other which partitions they lead. Changes go to every reachable node a few milliseconds
// after they happen. The full list goes, as an exchange, to a node whose link has just come up and to one
// that asks for it, which a node does after its start or when it has not known the leader of a partition for
// a while. A partition that is not mentioned in an exchange is no longer led by the sender. Announcements are
// sent as link.Notice and stay in order; numbers are uvarints in their shortest form, brokers ascend.
//
//	announcement  | version 1 | flags | count (at most 4096) | changes ... |
//	              flags: bit 0 first of an exchange, bit 1 last of it, bit 2 asks for one
//	change        | group | epoch | 1 | brokers in sync | brokers that learn |   the sender leads
//	              | group | epoch | 0 |                                          it led and stepped down
//	brokers       | count (at most 64) | ids ... |
//	handover      | version 1 | kind 1 | group | replica |     a link.Call: transfer leadership to replica
//	inquiry       | version 1 | kind 2 | count (at most 1000) | groups ... |       a link.Call, answered with:
//	standings     | version 1 | count | standings ... |        of the replicas that could answer
//	standing      | group | replica | flags | last term | last index | checkpoint | count | memberships ... |
//	              flags: bit 0 leads, bit 1 copies, bit 2 is a witness, bit 3 is settled
//	membership    | index | voters | voters before | learners |   each: | count (at most 64) | ids ... |
//
// # What it does not do
//
// It does not decide where replicas are placed, and records do not pass through it. Imported by actors/broker
// and the request packages.
package replicamanager
