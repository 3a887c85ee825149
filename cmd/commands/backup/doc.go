// Package backup has the commands backup and restore. A node does the work, since it has the keys of the
// bucket: the commands start a job at its HTTP listener, wait for that, and print the result. They need the
// configuration of a node, and do not work with other brokers.
//
// Imported by cmd.
package backup
