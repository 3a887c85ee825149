// Package chaos holds no code. The packages below it are what the commands dev and chaos, package chroniktest
// and the project's own suites have in common.
//
//	schedule       the faults that a seed stands for, the timeline of a run, and the search for fewer faults
//	ledger         compares the records that were sent with those that have arrived
//	process        child processes that end with their parent
//	localcluster   a cluster of server processes on one machine
//	relay          a TCP proxy that can be cut and delayed
//
// This package is not part of the supported API.
package chaos
