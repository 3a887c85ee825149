// Package quota checks that a complete broker enforces quotas on real clients without affecting other
// clients. The tests run in virtual time, so their bounds on rates and throttle times hold on any machine.
//
// The benchmark measures in real time, against the server program. It prints the rates that throttled clients
// get, and the p99 latency of another client beside its goal. One iteration takes about seven seconds:
//
//	go test -run '^$' -bench . -benchtime 10x ./tests/inprocess/quota -rate 10000000
//
// The rules themselves are tested in actors/quota and actors/frontend/conn. Nothing imports this package.
//
// This package is not part of the supported API.
package quota
