// Package commands tests the command line of chronik-server end to end. It runs the real binary, through
// pipes and at a terminal, against a node that enforces ACLs.
//
// All tests share one node (main_test.go) and run in parallel. Each test must give its topics, groups and
// users names that no pattern of another test matches. Each command gets a home directory that belongs to its
// test. The tests of ping and bench run serially, because they look for topics that those commands leave
// behind.
//
// Shell completion is tested in each of bash, zsh and fish that is installed.
//
// This package is not part of the supported API.
package commands
