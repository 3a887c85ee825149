// Package tier implements the write side of tiered storage (KIP-405). For the partitions that this node
// leads, it uploads segments to the bucket, proposes the deletion of their local files, and deletes objects
// that no partition refers to any more.
//
//	actor     tier
//	parent    broker
//	children  none
//	owns      the background tasks; the upload state of each partition; the unreferenced objects found
//	on panic  stopped; the broker builds a new one
//	loses     uploads under way, which begin again under another name; the waits for remote.lag and
//	          remote.grace, which begin again too
//	mailbox   one by one
//	blocks    on disk when retention looks at a segment without a summary; its tasks wait for the bucket.
//	          When it stops it waits for their end
//	receives  tick, ownershipChecked, ended, checked, topicsCleaned (background tasks)
//	sends     group.Propose with partition.ChangeRemote, partition.AppendCopied or group.Confirm;
//	          janitor.Wanted
//
// # The lifecycle of a record
//
//	step                                  if the node dies right after it
//	1  its segment is closed, or it has   the next leader does the same
//	   waited remote.lag
//	2  .log and .index are uploaded       the next leader uploads again, and deletes the unreferenced objects
//	3  RemoteAdd is committed             every replica knows the segment
//	4  RemoteEvict is committed, by       each replica looks for the objects again, and its files go with
//	   local.retention.*, and each        its next checkpoint
//	   replica has seen the objects
//	5  the log start passes it            nothing refers to the objects: the next leader deletes them
//	6  a cleanup finds its objects, and   the next leader finds what is left
//	   one remote.grace later removes them
//
// The list of remote segments is part of the partition's replicated state. So there is no separate remote log
// metadata store, and a change proposed by a former leader is rejected just as its records are. A partition
// runs one background task at a time.
//
// Every replica, leader or follower, checks that its own node can read the objects before it deletes its
// local records (object_check.go). The leader does so before it proposes the eviction.
//
// # Cleanup of unreferenced objects
//
// An object is deleted only if all of this holds: this cluster owns the prefix at that moment and has
// finished its restore; this cluster has written or adopted the object; two cleanups at least remote.grace
// apart have found it unreferenced; after the second listing a quorum has confirmed that this replica is
// still the leader; and no backup needs it (Options.Kept). The times come from the node's clock, so the clock
// of the bucket does not matter.
//
// Lists in the bucket say which segments were adopted, and which were abandoned when a data directory went
// back to an older copy (segment_lists.go). So the rule holds for every later leader, and after the deletion
// of the topic. All other unused segments are orphans: a cleanup warns of them, and the operator removes
// them.
//
// A cleanup also finds the segments that are missing from the bucket, and has them checked and reported. So
// it runs once in each remote.grace for a partition that has segments. Listings cost money, so any other
// partition is cleaned up only twice after a leader change, after a failed upload, and while unreferenced
// objects wait for their second cleanup or for a backup to expire. The controller's node cleans up the
// folders of deleted topics.
//
// # Restored topics
//
// The partitions of a topic that a restore has created serve nobody (partition.Replica.Restoring) until their
// leader has inspected their folder, moved the end of the log behind the segments there, and committed them
// as its beginning (adopt.go). Each step can be repeated by the next leader.
//
// # When the bucket is unavailable
//
// Nothing is uploaded, so no further local segments are deleted, and retention keeps the records that are not
// uploaded. One background task retries the ownership check with back-off, and all other work waits for it.
// Appends and reads of local records never pass through this actor.
//
// Package remotefetch reads from the bucket. This package is imported by actors/broker.
//
// This package is not part of the supported API.
package tier
