// Package commands runs the commands of chronik-server as people and scripts do: the real program against a
// node with permissions, through pipes and at a terminal.
//
// All tests share one node (main_test.go) and run in parallel. They make topics, groups and users under names
// of their own, which no pattern of another test may match, and the home of each command is a folder of the
// test. The tests of ping and bench run one after the other, because they look for the topics that those
// commands leave behind.
//
// Completion is tested in bash, zsh and fish, as far as they are installed.
package commands
