// Package tables generates the benchmark tables of README.md, docs/internals/performance.md and
// tests/bench/README.md from tests/bench/published.json. It has only tests, which fail if a table differs
// from the JSON.
//
//	make bench-publish                      measure, then rewrite the JSON and the tables
//	go test ./tests/bench/tables -update    rewrite the tables from the JSON
//
// This package is not part of the supported API.
package tables
