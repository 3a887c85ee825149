// Package registrytest provides a schema registry in memory, for tests that need no broker.
//
// Only tests import it. This package is not part of the supported API.
package registrytest
