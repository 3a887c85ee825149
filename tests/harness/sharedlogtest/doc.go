// Package sharedlogtest helps the fault tests to exercise the shared log and the sorter. It chooses the
// sorter's settings by seed, counts the sorter's work, and reads a replica wherever its batches lie.
//
// Only tests import it. This package is not part of the supported API.
package sharedlogtest
