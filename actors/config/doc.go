// Package config defines, loads and validates the settings of a node. The struct Config has all of them. Its
// field tags give the TOML key, the default, the range, the environment variables, the flag and the help text
// of each setting. The tables in docs/reference/settings.md are generated from these tags. Package
// settingtags describes the further tags.
//
// A program that embeds a node starts from Default and sets fields. chronik-server calls Load, which takes
// each value from, in rising precedence, the default, the TOML file, the environment and the command line.
// Sizes and durations have the same syntax in all sources. An unknown key is an error that names the line
// and the nearest known key, and a value that does not parse is an error too. Validation collects all
// problems, so that a file can be corrected in one go.
//
// Topic configs are stored in the metadata log; the settings here are only their defaults. A setting of
// ClusterScope has one value for all nodes, for which a Config is only one source: see
// docs/reference/cluster-settings.md. The package reads neither files nor the environment: the caller passes
// both in a Source.
//
// This package is part of the supported API.
package config
