// Package longsuite keeps the long test suites out of a plain go test ./..., which gives each package ten
// minutes and should need nothing but Go.
//
// A long suite runs when the command line has -timeout with another value, -run, -bench, -list or one of the
// suite's own flags. Otherwise go test prints "[no tests to run]" for it.
// Only tests and their runner import this package.
//
// This package is not part of the supported API.
package longsuite
