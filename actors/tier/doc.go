// Package tier moves the records of tiered topics that are led here into the bucket, off the local disks, and
// out of the bucket again when nothing refers to them.
//
//	actor     tier
//	parent    broker
//	children  none
//	owns      the errands under way; since when records wait; which objects nothing referred to when it looked
//	on panic  stopped; the broker builds a new one
//	loses     uploads under way, which begin again under another name; the waits for remote.lag and
//	          remote.grace, which begin again too
//	mailbox   one by one
//	blocks    on disk when retention looks at a segment without a summary; its errands wait for the bucket.
//	          When it stops it waits for their end
//	receives  look, claimed, ended, checked, cleared (errands)
//	sends     group.Propose with partition.ChangeRemote, partition.SkipTo or group.Confirm; janitor.Wanted
//
// # The life of a record
//
//	step                                  if the node dies right after it
//	1  its segment is closed, or it has   the next leader does the same
//	   waited remote.lag
//	2  .log and .index are uploaded       nothing refers to them: the next leader uploads again, and sweeps
//	3  RemoteAdd is committed             every replica knows the segment
//	4  RemoteEvict is committed, by       each replica looks for the objects again, and its files go with
//	   local.retention.*, and each        its next checkpoint
//	   replica has seen the objects
//	5  the log start passes it            nothing refers to the objects: the next leader sweeps
//	6  a sweep finds its objects, and     the next leader finds what is left
//	   one remote.grace later removes them
//
// What is remote is a part of the partition's replicated state, so there is no second system of metadata, and
// a former leader's change is refused like its records are. A partition has one errand at a time.
//
// Every replica, led or not, looks for the objects in its own view of the bucket before its local records go
// (object_check.go). The leader does so before it proposes the eviction.
//
// # Sweeps
//
// An object is removed only if all of this holds: this cluster owns the prefix at that moment and has
// finished its restore; this cluster has written or adopted it; two sweeps at least remote.grace apart
// have found that nothing refers to it; and after the second listing a majority has confirmed that this
// replica still leads. The times are the node's own, so the clock of the bucket does not matter.
//
// Lists in the bucket say which segments were adopted, and which were abandoned when a data directory went
// back to an older copy (segment_lists.go). So the rule holds for every later leader, and after the deletion
// of the topic. All other unused segments are orphans: a sweep warns of them, and the operator removes them.
//
// Listings cost money, so a partition is swept only when there may be something: twice with a new leader,
// after a failed upload, when segments have expired, and while objects are under suspicion. The folders of
// deleted topics are swept by the node that leads the metadata.
//
// # Restored topics
//
// The partitions of a topic that a restore has created serve nobody (partition.Replica.Restoring) until their
// leader has inspected their folder, moved the end of the log behind the segments there, and committed them
// as its beginning (adopt.go). Each step can be repeated by the next leader.
//
// # When the bucket is away
//
// Nothing is uploaded, so nothing more leaves the local disks, and retention keeps what is not uploaded. One
// errand asks the bucket who owns it, with growing pauses, and all others wait for that. Appends and reads of
// local records never pass through this actor.
//
// Reading is package recall's. Imported by actors/broker.
package tier
