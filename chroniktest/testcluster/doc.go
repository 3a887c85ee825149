// Package testcluster runs nodes inside the process of a test. Package chroniktest is built on it, and
// Chronik's own tests use it directly when they need more than chroniktest offers: any broker.Options for
// each node, controlled shutdowns, nodes that join later, or access to the disks.
//
// By default, node N is the host node-N of a network in memory and has a disk in memory, so a cluster can
// run in the virtual time of testing/synctest. The fields of a Node apply to its next start:
//
//	real sockets         Node.UseLoopback
//	a real directory     Node.UseDirectory
//	a given config       assign Node.Config
//	a node that joins    Cluster.Add, and set Config.Join
//	a failing disk       set Node.Inject
//	a loss of power      Node.Kill, and replace Node.Disk with its CrashClone
//
// Only tests import it. This package is not part of the supported API.
package testcluster
