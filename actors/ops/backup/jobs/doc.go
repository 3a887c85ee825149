// Package jobs writes backups to the bucket and restores clusters and topics from them. Any node can run a
// job. The functions block on the bucket and on other nodes, so actors/ops/backup runs them as background
// tasks.
//
// Jobs send metadata changes to the actor "metadata" and Kafka requests to the actor "brokers", like other
// inter-broker traffic. ACLs and quotas therefore do not apply, and no listener is needed. A position is a
// consumer group's committed offset or a share group's start offset.
//
// # Steps of a backup
//
//	ownership  check that this cluster owns the bucket and that no restore is unfinished; the controller
//	           claims an empty prefix (control.go)
//	folders    list the topic folders before reading the image, so a folder without a topic was deleted
//	image      catch up with the controller, so that a partitioned node cannot write the newest backup
//	limit      keep compaction from passing the cut until the records are saved
//	positions  fetch group offsets before the cut, so that none is ahead of its input or its output
//	cut        fix where each partition ends, and which transactions are left out (cut.go)
//	commits    add the offsets that the transactions in the cut have committed (cut_offsets.go)
//	records    the leaders upload the records that the previous backup lacks (incremental.go); those of the
//	           schema registry come last, and end later than the cut
//	write      check ownership again, write the manifest and read it back
//	prune      remove obsolete backups, and chunks that no kept backup refers to (prune.go)
//
// A partition or group that does not respond keeps its values from the previous backup, marked as carried.
// If a log loses records of the cut before they are saved, the steps from folders on are repeated. A backup
// without a cut is still written, and counts as incomplete.
//
// # Steps of a restore
//
//	plan       choose the backup and list its objects; fail if the cluster is in use, objects are lost or
//	           the owner still writes (refusal.go, take_over.go);
//	           decide about tiered records and schemas from after the cut (newer_records.go, schemas.go)
//	take over  fence the bucket's former owner; this cluster does not upload or remove records yet either
//	plan       plan again, since the former owner may have written until it was fenced
//	choice     store the backup's name next to the backups (choice.go)
//	access     restore producer ids, defaults, users, ACLs and quotas before there is data to protect
//	tenants    restore their prefixes, and the rest as soon as their topics exist (tenants.go)
//	policy     restore the settings of the cluster that no file has carried (policy.go)
//	topics     create topics with their old ids; package tier makes the partitions adopt their segments
//	records    the leaders load the chunks while the topics are closed to clients (pending.go), and
//	           skip the offsets that lost records may have had (offset_gap.go)
//	wait       wait until every partition responds
//	positions  commit the group offsets, clamped to the restored ranges
//	report     store <owner>-report.json next to the backups, for a command that missed the response
//	settle     mark the restore as complete; a first backup follows
//
// A restore of single topics (restore_topics.go) runs only the steps from topics to positions. A
// rehearsal (rehearsal.go) leaves out those that write to the bucket. A
// verification (verify.go) plans a restore, reads its objects, and stores what it has found (findings.go).
// The next backup, at any node, uploads the records of the damaged chunks again.
//
// Every step is idempotent, and all progress is stored in the bucket and the metadata. An interrupted
// restore is therefore simply run again, at any node.
//
// Producers of the old cluster may still be running with their producer ids. If the new cluster assigned
// such an id again, one producer's records would be dropped as duplicates of the other's. New producer ids
// therefore start well above those in the backup.
//
// # Bounds
//
//	what                                  bound             what happens there
//	concurrent requests and changes       maxParallel       the others wait
//	partitions or positions in a request  perRequest        the request is split
//	a backup's wait for a response        queryTimeout      the previous backup's values are used
//	a commit's wait for one cut           maxHold           the backup has no cut
//	concurrent object reads by a job      maxParallelReads  the others wait
//	a leader's transfer of one object     transferTimeout   the request is retried
//	a restore without progress            stallTimeout      the restore fails and can be repeated
//
// The package is imported by actors/ops/backup and actors/broker, and by cmd/commands for the result types.
//
// This package is not part of the supported API.
package jobs
