// Package liveness lets a watchdog tell long work from a hang. Work calls Advance after each step, and a
// Watcher reports whether a goroutine has done so. A goroutine that waits for another one, through a Mutex or
// an Owner, advances whenever that one does.
//
// The steps belong to the calling goroutine, so code deep below an actor needs no handle. Only goroutines
// that have been busy for long are watched, and while there is none, Advance costs one load.
//
// The package has no clock and decides nothing. Any package may import it. It is not part of the supported
// API.
package liveness
