// Package join tests how nodes join a cluster with the setting join, and how they find each other later.
// It also tests how nodes leave and return with reconciler.maintenance_on_stop.
// Whole nodes run in virtual time, with their gRPC and HTTP listeners on an in-memory network.
//
// It has only tests; nothing imports it. This package is not part of the supported API.
package join
