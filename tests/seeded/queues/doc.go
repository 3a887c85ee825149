// Package queues runs stock share consumers on a work queue under seeded faults. A model of the rules then
// judges what the producers and the workers have seen: no job is lost, early or out of order, and none comes
// back before its backoff is over.
//
//	CHRONIKTEST_SEEDS=1-1000 go test -tags synctests -timeout 2h ./tests/seeded/queues
//
// Nothing imports this package.
//
// This package is not part of the supported API.
package queues
