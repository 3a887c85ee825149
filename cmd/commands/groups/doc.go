// Package groups lists, shows, moves and deletes consumer groups, on any Kafka cluster. Imported by cmd.
package groups
