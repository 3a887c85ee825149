// Package clients shows who is connected to the nodes of a cluster, and closes connections.
// Imported by cmd.
package clients
