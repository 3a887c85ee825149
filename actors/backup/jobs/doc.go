// Package jobs writes backups to the bucket and restores a cluster from it. Its functions wait, for the
// bucket and for other nodes: actors/backup runs them on goroutines of their own. Any node can do either.
//
// Changes go to the actor metadata and questions to the actor brokers, as those of any broker do. So neither
// ACLs nor quotas apply, and no listener is needed.
//
// # A backup
//
//	claim      the bucket is this cluster's, and no restore is unfinished
//	folders    which topics have records there; before the image, so a folder without a topic is a deleted one
//	image      as new as that of the controller: a node that is cut off must not write the newest backup
//	positions  of groups; before the offsets, so no position is beyond the end of its partition
//	offsets    start and end of each partition
//	write      after another look at the claim; then it is read back
//	prune      see manifest.Spare; a backup that a restored topic names stays
//
// What does not answer is taken from the backup before, and marked.
//
// # A restore
//
//	plan       choose the backup, list the folders, refuse a cluster that is in use
//	take over  from here on the former owner writes and removes nothing, and neither does this cluster
//	plan       again, since the former owner may have written until now
//	access     producer ids, defaults, users, ACLs, quotas: before there is anything to protect
//	topics     with their old ids; package tier has their partitions adopt what is in the bucket
//	wait       until every partition answers
//	positions  of groups, within the offsets that are there
//	report     to <owner>-report.json beside the backups, for a command that did not hear the answer
//	settle     the restore is complete; a first backup follows
//
// Every step may be repeated, and all that says how far a restore has come is in the bucket and the metadata.
// So after any interruption it is run again, at any node.
//
// Producers of the old cluster may still run and keep their ids. If the new cluster gave such an id to
// another producer, records of the one would be dropped as duplicates of the other. So its ids begin well
// above those in the backup.
//
// # Bounds
//
//	what                                      bound        what happens there
//	requests and changes at once              atOnce       the others wait
//	partitions or positions in a request      perRequest   several requests
//	a backup waits for what does not answer   askTime      the values of the backup before are taken
//	a restore repeats a listing               bucketTime   it fails, and can be repeated
//	a restore without any progress            stallTime    it fails, and can be repeated
//
// Imported by actors/backup and actors/broker, and by commands for the results.
package jobs
