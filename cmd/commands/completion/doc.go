// Package completion implements shell completion. Commands and flags come from kong's model, and the names
// of topics, groups, users and subjects come from the cluster.
//
// Each shell gets a small script that calls the program for every completion, so the script stays valid
// across versions. The completion libraries for kong are unmaintained, and support neither quoting nor
// descriptions.
//
// The placeholder of a flag or argument selects its candidates: TOPIC, GROUP, USER, SUBJECT, FILE or DIR. In
// ACL commands, WHO completes users and ON completes topics.
//
// This package is not part of the supported API.
package completion
