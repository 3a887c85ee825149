// Package slogbridge lets code that logs with zerolog write to the slog.Logger of a host program.
//
// zerolog only offers the opposite direction, and its hooks cannot see the fields of an event. So each
// enabled event is encoded as JSON and decoded into attributes. The package imports nothing of Chronik, and
// every package may import it.
//
// This package is not part of the supported API.
package slogbridge
