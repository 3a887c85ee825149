// Package report describes a node and its cluster for the admin API: readiness, status, problems, clients and
// settings. It reads what the node's actors have published, so a stalled actor does not delay a report.
//
// Only actors/broker and its package changes import this package. It is not part of the supported API.
package report
