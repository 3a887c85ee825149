// Package statustext puts the status and the plan of a cluster into words, so that the commands and the
// console describe nodes, disks and moves alike.
//
// This package is not part of the supported API.
package statustext
