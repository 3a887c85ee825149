// Package cluster has the changes of nodes and of the cluster's settings, as plans for the command line and
// the console. The node that is asked works out what they mean; see admin.Preview.
//
// This package is not part of the supported API.
package cluster
