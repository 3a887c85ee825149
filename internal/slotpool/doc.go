// Package slotpool bounds how much of one kind of work runs at once, so that the CPUs and the disks have room
// for more urgent work. Catch-up reads have a Pool, and so have TLS handshakes.
//
// The Go scheduler has no priorities: a write request waits behind every goroutine that is ready to run. So
// bulk work waits here instead, where it takes neither a CPU nor the worker of an actor.
//
// This package is not part of the supported API.
package slotpool
