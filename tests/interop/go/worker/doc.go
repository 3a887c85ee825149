// Command worker is franz-go's worker of a work queue for tests/interop/restarts, whose doc.go describes what
// it prints and reads. Its last argument has the bootstrap addresses.
//
// This package is not part of the supported API.
package main
