// Package stage is the fixture of the console's tests: three nodes in one process, with sample topics,
// records and groups. Only the consoles listen on real ports, on loopback; everything else is in memory.
//
// The console's tests and tests/interop/console/serve import it.
//
// This package is not part of the supported API.
package stage
