// Package shardmetrics exports the metrics of a node's storage shards.
//
// Each shard has a registry of its own. Its metrics appear under their names and stand for the whole node:
// counters and histograms are summed, unless rules.go has a rule, as for each gauge. The metrics
// chronik_dir_* have the label dir, and describe one entry of data_dirs.
// No metric waits for a disk.
//
// The package has no actor. It is not part of the supported API.
package shardmetrics
