// Package damage simulates what operators and disks do to a data directory in memory.
//
// An operator removes a Part of a stopped node, and can put it back. A Disk has a Fault in any file that
// Survey finds, also while the node runs. Refused recognizes the errors with which a node rejects a damaged
// directory. The suites in tests/seeded import the package.
//
// This package is not part of the supported API.
package damage
