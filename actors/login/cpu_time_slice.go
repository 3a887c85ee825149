package login

import (
	"runtime"
	"time"
)

// minSlice is the shortest CPU time slice of an authentication. Without slices the Go runtime would preempt
// it only after 10 ms, and the kernel after a few, which is long compared to a write of 1 ms.
const minSlice = 100 * time.Microsecond

// maxSlice bounds a time slice, even after the whole process was paused.
const maxSlice = 10 * time.Millisecond

// timeSlicer divides the computation of one authentication into time slices, and charges them to the Queue.
// It measures thread CPU time, since elapsed time overstates the cost on a busy machine.
type timeSlicer struct {
	queue  *Queue
	thread time.Duration // the thread's CPU time at the start of the current slice
	began  time.Time
	used   time.Duration // CPU time of the earlier slices
	waited time.Duration // how long the last yield took
}

func (s *timeSlicer) begin() {
	runtime.LockOSThread()
	s.thread, s.began = s.queue.clock(), time.Now()
}

// pause charges the current slice, and returns how long it takes until the balance is positive again.
func (s *timeSlicer) pause() time.Duration {
	used := min(s.queue.clock()-s.thread, time.Since(s.began)) // zero in virtual time
	runtime.UnlockOSThread()
	s.used += used
	return s.queue.spend(used)
}

// yield lets other goroutines run if the current slice is used up, and then begins a new slice. The slice
// grows to a tenth of the time that the last yield took. Otherwise an authentication on a busy node would
// wait for all other goroutines a hundred times, and its client would time out.
func (s *timeSlicer) yield() {
	if time.Since(s.began) < min(max(minSlice, s.waited/cpuShare), maxSlice) {
		return
	}
	if pause := s.pause(); pause > 0 {
		time.Sleep(pause)
		s.waited = 0
	} else {
		yielded := time.Now()
		runtime.Gosched()
		s.waited = time.Since(yielded)
	}
	s.begin()
}

func (s *timeSlicer) end() {
	s.pause()
	s.queue.observe(s.used)
}
