// Package admintag extends DescribeCluster, so that a command that knows a node's Kafka address can find its
// HTTP listener and its schema registry. The request handler and the command line import it.
//
// This package is not part of the supported API.
package admintag
