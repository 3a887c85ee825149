// Package damage simulates an operator's mistakes with a data directory: it removes a file or subdirectory,
// and can put it back.
//
// The package works on the in-memory disks of stopped nodes. Refused recognizes the errors with which a node
// rejects a damaged directory. tests/seeded/sim and tests/seeded/chaos import the package.
//
// This package is not part of the supported API.
package damage
