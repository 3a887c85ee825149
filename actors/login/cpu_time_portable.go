//go:build !linux

package login

import "time"

var started = time.Now()

// threadTime returns the elapsed time, as an upper bound on the CPU time of the calling thread.
func threadTime() time.Duration { return time.Since(started) }
