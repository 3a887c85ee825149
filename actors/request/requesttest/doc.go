// Package requesttest provides a minimal broker for tests of request handlers. It has a metadata image with
// topics and brokers, and replicas with real logs and real partition actors. It has no Raft and no WAL: a
// fake Core commits each proposal immediately, or when the test allows it. Only tests import the package.
//
// This package is not part of the supported API.
package requesttest
