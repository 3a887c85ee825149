// Package report describes a node and its cluster for the admin API: readiness, status, problems, clients and
// settings. It reads what the node's actors have published, so a stalled actor does not delay a report.
//
// All nodes have the same list of problems, because each sends the others what only it can see (exchange.go).
// A new kind of problem is a row in events.Problems, and a line in nodeAlarms or clusterAlarms (problems.go).
// problem_events.go and metadata_events.go record the changes of that list and of the metadata as events.
//
// Whether the node may stop follows from one margin for each Raft group (margin.go). Nodes that wait to stop
// take turns (stop_turn.go).
//
// Only actors/broker and its package changes import this package. It is not part of the supported API.
package report
