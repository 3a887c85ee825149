// Package settings implements "config show", which prints a node's settings and their origins, and "config
// check", which validates a configuration without starting a node.
//
// Both read the configuration exactly as a starting node does: the file, then the environment, then the
// flags. With --node, "config show" instead fetches the current configs of a running node with
// DescribeConfigs.
//
// "config get", "config set" and "config unset" work on the settings of the cluster, through the admin API.
//
// This package is not part of the supported API.
package settings
