// Package costs counts what the everyday path of a whole node costs: bytes read and sorted, messages, fsyncs
// and allocations. Timings are too noisy to stop a slow drift, and counts are not.
//
// counts.txt has the current counts, and the test fails when one of them rises. It also fails when one falls,
// so that a gain is recorded and cannot be lost again. This command rewrites the file:
//
//	go test ./tests/process/costs -update
//
// Nodes run in virtual time, which stands still while an operation is counted, so no timer adds to it. Two
// kinds of counts need the operating system: reads, because sendfile needs a socket, and the allocations of
// the server's start. They are the lowest of three runs, because background work can only add to them.
//
// It has only tests, and nothing imports it. This package is not part of the supported API.
package costs
