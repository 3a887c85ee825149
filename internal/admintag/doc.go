// Package admintag has the tagged fields (KIP-482) by which Chronik extends Kafka's requests for its own
// commands. With those of DescribeCluster, a command that knows a node's Kafka address finds its HTTP
// listener and its schema registry. Those of transactions.go make the abort of a transaction conditional,
// those of topics.go validate a deletion and measure tiered partitions, and those of finished.go carry the
// finished ranges of share groups. The request handlers, the group coordinator, the audit log, Chronik's
// clients and the command line import it.
//
// This package is not part of the supported API.
package admintag
