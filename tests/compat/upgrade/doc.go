// Package upgrade checks that the program opens the data of its older versions, and that a cluster can be
// upgraded node by node. Nothing imports it.
//
// # Recordings
//
// A recording in testdata is what the server of a release wrote. Its name has the release, the number of
// nodes, how they ended (stopped, or killed with SIGKILL) and the size of their write-ahead log files.
//
//	NAME.tar.zst        the data directories, the configuration files and the bucket, which is a folder
//	NAME.txt            the time of the recording, and what that version reported about all of its content
//	NAME.restored.txt   what that version reported when it restored the backup in the bucket into a new node
//
// All recordings have topics with one, two and three replicas, a compacted topic, a topic that was deleted
// and created again, a topic whose first records were deleted, small batches, large batches that the
// write-ahead log only refers to, committed, aborted and open transactions, offsets, configs and ACLs. Those
// from 0.2.0 on also have compressed batches, a classic, a consumer, a share and a streams group with a
// member each, SCRAM users, a delegation token, quotas, a tiered topic whose first records are only in the
// bucket, and a backup. Those from 0.3.0 on add records that are only in the shared log, a half-sorted
// partition, roles, schemas, a topic that validates them, an event store, and two backups with chunks. In the
// recording of four nodes, node 4 has joined with one address, and the drain of node 3 is under way. Those
// from 0.4.0 on add settings of the cluster, a protected topic, and backups with a cut (manifest version 4).
//
// From 0.4.0 on, two folders of testdata have recordings of further kinds:
//
//	storage   two disks with two shards each, a move between disks under way, a segment with an erased part
//	          (checkpoint state version 8), and a salvaged record. In the recording that ends as "salvaged",
//	          node 1 has not started since.
//	mirrors   a source and its standby, with topics that follow, are paused, have failed, are being promoted,
//	          are promoted, failed over, sealed, reversed or being imported, and a report of loss
//
// From 0.5.0 on, two more have the states of metadata format 12:
//
//	recovered   the last of three nodes after recover and two forced removals, with skipped offsets and
//	            skipped ids of Raft groups
//	forks       a mirror with cuts, a drill, a consistent failover that has fenced the source, and a topic
//	            that mirror reverse has truncated
//
// In an archive, a variable stands for the paths that nodes store in text files: see relocate_test.go.
//
// The tests open each recording with the code of the working tree and compare its report with the recorded
// one. They run in virtual time that starts at the time of the recording, so nothing in it ever expires.
// disks_test.go also opens them with further disks.
//
// Recordings never change: a version that cannot open them cannot open somebody's data. This command adds
// those of a new release and checks them. It needs the sources of that release, which write the event store:
//
//	go test ./tests/compat/upgrade -run 'Directories|Backups|States' -record NUMBER
//
// # Upgrades of running clusters
//
// TestNodeByNode replaces the latest release on the nodes of a cluster under load, and puts it back.
// TestNodesOfTwoVersionsChangeTheSameCluster changes topics, configs, ACLs and groups through nodes of both
// versions.
//
// TestFullStop upgrades older clusters at once, after a single upgraded node has refused its peers.
// TestFilesThatDisagreeDeleteNothing does that with nodes of 0.3.0 that differ in retention and ACLs.
//
// build.sh builds the server of a release from the git history, so these tests need git and a clone that has
// the commits of ../released/releases.txt. The user's cache directory keeps the server; run the script alone
// to build it in advance.
//
// This package is not part of the supported API.
package upgrade
