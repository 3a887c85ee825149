// Package mirror measures a standby: how fast it catches up, how far it lags, what idle partitions cost, and
// what a fail-back copies. make bench-mirror runs its benchmarks, and ../README.md has the method. They print
// their figures beside their goals, and do not fail on them.
//
// This package is not part of the supported API.
package mirror
