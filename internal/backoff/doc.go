// Package backoff computes the pauses between the attempts of an operation. Any package may import it.
//
// A Policy has no state, reads no clock and draws no random numbers, so actors and the simulation can use it.
// The caller keeps either its last pause or a count of its retries, and sets that to zero after a success. A
// caller that needs jitter adds it from its own source. An actor passes the pause to its timer, and a
// goroutine to Sleep. Backoff libraries read the clock and add their own jitter, so a seed would not repeat.
//
// This package is not part of the supported API.
package backoff
