// Package ops defines what all operations of the admin client have in common: the Session in which they run,
// the errors for invalid input and for refusals by the cluster, and the parsers for times, numbers,
// positions and name patterns. It is imported by the operations, the command line and the console.
//
// This package is not part of the supported API.
package ops
