// Package grouptest has fixtures for testing the group state machines: a fake cluster, a fake log, and a
// parser for script lines.
//
// Only tests import it.
//
// This package is not part of the supported API.
package grouptest
