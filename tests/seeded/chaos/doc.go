// Package chaos crashes every kind of actor of a running node or cluster under load. It then checks the
// complete history of the responses that the clients received.
//
// The targets come from the running supervision tree. While the load runs, the test records which kinds of
// actors exist and which message types they handle, so a new kind is covered automatically. Each crash is an
// injected fault of actors/kit, which makes one actor panic before, during or after one message. A campaign
// is a series of such crashes on one cluster.
//
// A scenario is a cluster for a single fault, such as a hung or failed actor, a full disk or a broken
// link. It bounds the time until clients are served again. See README.md for more.
//
// The tests run in the virtual time of testing/synctest, for which franz-go needs a build tag:
//
//	go test -tags synctests -timeout 1h ./tests/seeded/chaos
//
// This package is not part of the supported API.
package chaos
