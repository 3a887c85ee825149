// Package backup implements the commands backup and restore. A node does the work, since it has the
// bucket's credentials: the commands start a job through the admin HTTP API, poll it and print the result.
// They need a node's configuration, and work only with Chronik.
//
// This package is not part of the supported API.
package backup
