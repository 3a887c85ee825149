// Command chronik-server runs one node of Chronik, and is the admin tool for Chronik and other Kafka
// clusters.
//
//	start                          runs a node
//	recover                        works on the data directory of a stopped node
//	cluster, tree, fault           call the HTTP admin API of a node
//	topic, read, group and others  use the Kafka protocol: see package commands
//
// docs/reference/commands.md has all of them with their flags, made from the structs here.
//
// This package parses the command line, passes environment, file and flags to actors/config, starts the
// broker, and turns signals into a controlled shutdown. Everything about records, topics and connections is
// in the broker, which tests and other programs start without this command.
//
// Exit status: 0 after a controlled shutdown or a successful command; 1 when the node could not start,
// stopped after an error or its removal, or got a second signal, or when a cluster command failed or found a
// problem; 2 for a wrong command line or configuration.
//
// This package is not part of the supported API.
package main
