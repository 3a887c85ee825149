// Package chaos crashes every kind of actor of a running node or cluster under load. It then checks the whole
// history of what the clients were told.
//
// The live tree decides what is crashed: while the load runs, the test records which kinds of actors there
// are and which types of messages they handle, so a new kind is covered automatically. Each crash is a fault
// of actors/kit that makes one actor panic before, in the middle of or after one message. README.md lists
// the faults and the checks.
//
// It has only tests. They run in the virtual time of testing/synctest, for which franz-go needs a build tag:
//
//	go test -tags synctests ./tests/chaos
package chaos
