// Package assigner runs one mirror on one node. It gives each following partition that the node leads to the
// fetcher for its leader at the source, and runs the syncer while the node is the controller.
//
//	actor     mirror-<name>
//	parent    mirrors
//	children  fetcher-<n>, one for each broker of the source that leads such a partition; sync
//	owns      the leaders of the source's partitions; the assignments; this node's share of the bandwidth
//	on panic  stopped with its children; its parent builds a new one, which asks the source again
//	loses     nothing: the positions are in the logs, and the progress is on the board
//	mailbox   one by one
//	blocks    never
//	receives  Changed, fetcher.Outdated, tick, due, kafkaclient.Continuation
//	sends     fetcher.Reassigned, syncer.Changed
//
// An assignment is a published value that is derived anew from the image, the replicas and the source's
// metadata.
//
// The package is imported by actors/ops/mirror. This package is not part of the supported API.
package assigner
