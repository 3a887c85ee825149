// Package completion lets shells complete command lines: commands and flags from the model that kong has of
// them, and names of topics, groups and users from the cluster.
//
// A shell gets a small script, which calls the program for each word: so the script need not change when the
// program does. The libraries for this and kong have not been kept for years, and know neither quotes nor
// descriptions.
//
// What a flag or argument takes is known by its placeholder: TOPIC, GROUP, USER, FILE or DIR,
// and for permissions WHO has them ON what.
//
// Imported by cmd.
package completion
