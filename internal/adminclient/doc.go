// Package adminclient holds no code. The packages below it are the admin client that the command line
// (cmd/commands) and the web console (actors/console/pages) share, so that both validate, perform and explain
// a task in the same way.
//
//	topics, groups, access, records   the operations, which use the Kafka protocol through franz-go
//	transactions                      the same for transactions, and what holds back a last stable offset
//	cluster                           the changes of nodes and settings, which use the admin API
//	ops                               the session in which an operation runs, and common errors and parsers
//	statustext                        the status and the plan of a cluster in words
//	nodeapi                           a client for a node's HTTP admin API
//
// These packages parse no command line, open no terminal and find no cluster: their caller provides
// connections, output and confirmation through an ops.Session. An operation has only the permissions of the
// principal of those connections.
//
// The method Run of an operation prints its result. Where the console needs that result, the method Result
// returns it as a value. An operation that changes the cluster is an ops.Change: its plan is the only place
// that decides what the change means, whether it can work, and what consent it needs.
//
// This package is not part of the supported API.
package adminclient
