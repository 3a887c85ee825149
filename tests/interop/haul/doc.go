// Package haul runs real processes for a long time with all features on at once. Run it with "make haul",
// which installs the clients.
//
// Three nodes stand in three racks. Each has two disks of two shards, TLS for clients and peers, SCRAM logins
// and ACLs. The topics are tiered, and backups and scrubs run every minute. A standby mirrors the cluster.
// The test writes a feed, which the Java client and librdkafka copy in classic, KIP-848, share and streams
// groups, with and without transactions.
//
// Each cycle has all disturbances, in an order that follows from -seed: a node joins and is drained, a disk
// and a whole node are wiped, a node and the clients are killed, and in every fourth cycle a node is frozen.
// After each of them the cluster has to become healthy by itself. The cycle ends with a quiet phase, in which
// the feed pauses, all groups catch up, and the test measures the live heap, the goroutines and the open
// files.
//
// Nodes 1 and 2 and the standby are never restarted, so that their leaks add up. Their last figures may be
// 1.2 times those of the first quiet phase after ten minutes. In the end every copy, in both clusters, must
// have all records of the feed, and each feature must have done its work.
//
// Nothing imports this package, and it is not part of the supported API.
package haul
