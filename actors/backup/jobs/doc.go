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
//	offsets    start and end of each partition, and where its records in this backup end
//	records    the leaders upload what the backup before lacks (increment.go)
//	write      after another look at the claim; then it is read back
//	prune      spare backups, and chunks that no kept backup refers to (prune.go)
//
// What does not answer is taken from the backup before, and marked.
//
// # A restore
//
//	plan       choose the backup, find its objects, refuse a cluster that is in use or objects that are lost
//	take over  from here on the former owner writes and removes nothing, and neither does this cluster
//	plan       again, since the former owner may have written until now
//	choice     the name of the backup, to <owner>-choice.txt beside the backups
//	access     producer ids, defaults, users, ACLs, quotas: before there is anything to protect
//	topics     with their old ids; package tier has their partitions adopt their segments
//	records    the leaders load the chunks, while the topics are closed to clients (pending.go)
//	wait       until every partition answers
//	positions  of groups, within the offsets that are there
//	report     to <owner>-report.json beside the backups, for a command that did not hear the answer
//	settle     the restore is complete; a first backup follows
//
// The restore of single topics (restore_topics.go) takes only the steps from topics to positions, and a
// verification (verify.go) plans and reads.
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
//	objects that a job itself reads at once   readsAtOnce  the others wait
//	a leader saves or loads one object        transferTime it is asked again
//	a restore without any progress            stallTime    it fails, and can be repeated
//
// Imported by actors/backup and actors/broker, and by commands for the results.
package jobs
