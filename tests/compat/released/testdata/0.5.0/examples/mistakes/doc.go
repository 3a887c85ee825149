// Package mistakes has four small Kafka programs, each with a classic mistake and without it. Their tests
// show how chroniktest.Chaos finds the mistakes; docs/use/chaos-tests.md is the tutorial.
//
//	file         mistake                              consequence
//	billing.go   commit before processing             orders are lost
//	payments.go  retries without idempotence          payments are doubled
//	signups.go   an ignored produce error             confirmed sign-ups are lost
//	totals.go    state kept across a rebalance        totals are wrong
//
// The first command tests the corrected programs, and the second shows the four failures:
//
//	go test -tags synctests ./examples/mistakes
//	go test -tags synctests ./examples/mistakes -mistakes
//
// Nothing imports this package, and it is not part of the supported API.
package mistakes
