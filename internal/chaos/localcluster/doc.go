// Package localcluster runs a cluster of server processes on this machine. It reserves their ports, writes
// their configuration, starts them, and tells when they serve.
//
// A Cluster only lays the nodes out, and its user starts and ends each one, as the process suites do. A
// Temporary keeps all nodes running and leaves nothing behind, for the commands dev and chaos.
//
// The package uses no Kafka client, and is not part of the supported API.
package localcluster
