// Package chunks moves the records of a backup between the log of a partition and the bucket. It runs on the
// node that leads the partition, so records never cross the links between nodes. Package jobs decides what is
// moved, and asks for it in bounded steps that can be repeated at any leader. The node's part in
// the cut of a backup is here too (cut.go, commits.go).
//
// # Format
//
//	<cluster>/records/<topic>-<topic id>/<partition>/<base>-<end>-<owner>-<sequence>-<sum>.log
//
// A chunk is a segment in Kafka's format (magic 2) with the committed records from offset <base> up to <end>.
// Transaction markers, batches without records and transactions that are aborted or open at the backup's cut
// are left out. Producer ids, sequence numbers, the transactional flag and leader epochs are cleared, since
// they mean nothing in another cluster.
// <owner>-<sequence> names the backup that uploaded the chunk, and <sum> is the first half of its SHA-256.
// Version 2 of the manifest defines this format.
//
//	<cluster>/schemas/_schemas-<topic id>/0/<base>-<end>-<owner>-<Raft group>-<sum>.log
//
// These chunks have the schemas that were registered between two backups (schemas.go).
//
// # Bounds
//
//	what                             bound         what happens there
//	bytes of log for one chunk       TargetBytes   the next chunk begins; a larger batch stays whole
//	chunks in memory on one node     maxTransfers  the other requests wait
//	batches proposed and unanswered  maxProposals  the rest of the chunk waits
//
// The functions block on the bucket, the disk and Raft, so an actor must call them from a background task.
// The package is imported by actors/ops/backup, actors/ops/backup/jobs and actors/broker.
//
// This package is not part of the supported API.
package chunks
