// Package queuemodel judges what the producers and the workers of a work queue have seen: no job is lost,
// early or out of order, and none comes back before its backoff is over.
//
// A test may note a delivery late and an acknowledgement early. That can hide a broken rule, but cannot
// invent one, so a verdict holds on a machine of any speed.
//
// The package is pure and uses neither clients nor clocks. Imported by tests/seeded/queues and
// tests/interop/restarts.
//
// This package is not part of the supported API.
package queuemodel
