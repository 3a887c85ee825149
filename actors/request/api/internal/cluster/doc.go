// Package cluster handles the Kafka requests about the cluster and its brokers. They cover API versions,
// feature levels, the metadata quorum, leader elections, partition reassignments, log directories and client
// telemetry.
//
// Each API has one file, named after its key. Package api dispatches requests to the handlers and describes
// the rules that they follow.
//
// This package is not part of the supported API.
package cluster
