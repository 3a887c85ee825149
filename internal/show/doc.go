// Package show formats the results of admin operations and commands: tables for people, JSON for programs.
//
// Names, keys and values are untrusted text. Whatever is printed to a terminal goes through Text, so that a
// record cannot move the cursor, change the window title or pose as the output of another command.
//
// The package knows nothing of Kafka, and leaves the detection of a Terminal to the command line.
//
// This package is not part of the supported API.
package show
