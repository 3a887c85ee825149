package login

import (
	"runtime"
	"time"
)

// slice is how long a login computes at least until it lets others go first. The runtime takes the processor
// away only after 10 ms, and the kernel after a few: long for those who wait for a write of one.
const slice = 100 * time.Microsecond

// longestSlice bounds it, also after the whole process has stood still.
const longestSlice = 10 * time.Millisecond

// shift is the time in which a login computes. It counts processor time, since on a machine that is busy with
// other things a key takes much longer than it costs.
type shift struct {
	queue  *Queue
	thread time.Duration // that the thread had used when the present slice began
	began  time.Time
	used   time.Duration // in the slices before
	waited time.Duration // for the others, before the present slice
}

func (s *shift) begin() {
	runtime.LockOSThread()
	s.thread, s.began = s.queue.clock(), time.Now()
}

// pause counts what the slice has used, and returns how long logins have to wait until there is more.
func (s *shift) pause() time.Duration {
	used := min(s.queue.clock()-s.thread, time.Since(s.began)) // in simulated time there is none to use
	runtime.UnlockOSThread()
	s.used += used
	return s.queue.spend(used)
}

// rest ends the slice if it was long enough, and begins another one after the others. Where those take long,
// the slice grows to the share that logins have: else a login on a busy node would wait for all of them a
// hundred times, and its client would give up.
func (s *shift) rest() {
	if time.Since(s.began) < min(max(slice, s.waited/processorShare), longestSlice) {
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

func (s *shift) end() {
	s.pause()
	s.queue.note(s.used)
}
