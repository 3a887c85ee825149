package report

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// diskWait is how long a report waits for the disk.
const diskWait = 200 * time.Millisecond

// FromDisk returns a function with the result of read, or with the last one if the disk is slow. Only one
// read runs at a time, and nobody waits for one that is overdue.
func FromDisk(read func() int) func() int {
	var (
		mu      sync.Mutex
		reading context.Context // done when the latest read has ended or is overdue
		running atomic.Bool
		last    atomic.Int64
	)
	return func() int {
		mu.Lock()
		if !running.Swap(true) {
			ctx, cancel := context.WithTimeout(context.Background(), diskWait)
			reading = ctx
			go func() {
				defer cancel()
				last.Store(int64(read()))
				running.Store(false)
			}()
		}
		done := reading.Done()
		mu.Unlock()
		<-done
		return int(last.Load())
	}
}
