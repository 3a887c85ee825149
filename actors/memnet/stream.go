package memnet

import (
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// stream is one direction of a connection. A write that fits goes into the buffer. A larger one waits, and
// the reader copies straight from the writer's slice until the rest fits, so that large writes cost one copy
// and one wakeup.
type stream struct {
	mu      sync.Mutex
	buffer  ring
	writing bool   // a write is in progress, and other writes wait for it
	pending []byte // the rest of that write, which follows the bytes in buffer
	ended   bool   // nothing more is written
	reset   bool   // the reader gets a reset in place of the end of file
	cut     bool   // nothing more is read
	held    bool   // nothing arrives, see Host.Cut

	readers, writers waiters
}

func newStream() *stream {
	s := new(stream)
	s.readers.L, s.writers.L = &s.mu, &s.mu
	return s
}

func (s *stream) read(to []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.cut:
			return 0, net.ErrClosed
		case s.readers.expired():
			return 0, os.ErrDeadlineExceeded
		case s.held:
		case s.buffer.size > 0 || len(s.pending) > 0:
			return s.take(to), nil
		case s.ended && s.reset:
			return 0, &net.OpError{Op: "read", Err: os.NewSyscallError("read", syscall.ECONNRESET)}
		case s.ended:
			return 0, io.EOF
		case len(to) == 0:
			return 0, nil
		}
		s.readers.wait()
	}
}

// take copies the available bytes, and wakes a writer that can finish now. The lock is held.
func (s *stream) take(to []byte) int {
	buffered := s.buffer.read(to)
	direct := copy(to[buffered:], s.pending)
	s.pending = s.pending[direct:]
	if len(s.pending) <= s.buffer.free() {
		s.writers.Broadcast()
	}
	return buffered + direct
}

func (s *stream) write(from []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.writing && s.writeError() == nil {
		s.writers.wait()
	}
	if err := s.writeError(); err != nil {
		return 0, err
	}
	s.writing, s.pending = true, from
	s.readers.Broadcast()
	err := s.flush()
	written := len(from) - len(s.pending)
	s.writing, s.pending = false, nil
	s.writers.Broadcast()
	return written, err
}

// flush waits until the pending bytes have been read or buffered. The lock is held.
func (s *stream) flush() (err error) {
	for len(s.pending) > s.buffer.free() && !s.cut && err == nil {
		s.writers.wait()
		err = s.writeError()
	}
	switch {
	case !s.cut:
		s.pending = s.pending[s.buffer.write(s.pending):]
	case err == nil:
		s.pending = nil // The bytes get lost: a writer that is cut off does not know that the reader has gone.
	}
	if len(s.pending) == 0 {
		return nil
	}
	return err
}

// writeError returns why nothing can be written, or nil. The lock is held.
func (s *stream) writeError() error {
	switch {
	case s.ended || s.cut && !s.held:
		return io.ErrClosedPipe
	case s.writers.expired():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// change applies a change under the lock, and wakes all waiting calls.
func (s *stream) change(apply func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	apply()
	s.readers.Broadcast()
	s.writers.Broadcast()
}

// end marks the end of the data; everything written before can still be read.
func (s *stream) end() {
	s.change(func() {
		s.ended = true
		s.writers.stopTimer()
	})
}

// abandon closes the reading side and discards the unread bytes.
func (s *stream) abandon() {
	s.change(func() {
		s.cut = true
		s.buffer.release()
		s.readers.stopTimer()
	})
}

// hold suspends or resumes delivery.
func (s *stream) hold(yes bool) { s.change(func() { s.held = yes }) }

// waiters are the blocked reads or writes of a stream. testing/synctest counts a wait for a sync.Cond as
// durably blocked. Callers move their deadline at every request, so the timer is set only by a call that
// waits, and only if it would otherwise fire too late.
type waiters struct {
	sync.Cond
	deadline time.Time
	timer    *time.Timer
	due      time.Time // when timer fires; zero if it is not set
}

func (w *waiters) setDeadline(at time.Time) {
	w.L.Lock()
	defer w.L.Unlock()
	w.deadline = at
	w.Broadcast()
}

func (w *waiters) expired() bool { return !w.deadline.IsZero() && time.Until(w.deadline) <= 0 }

// wait returns after a change, and at the latest at the deadline. The lock is held.
func (w *waiters) wait() {
	if !w.deadline.IsZero() && (w.due.IsZero() || w.deadline.Before(w.due)) {
		w.stopTimer()
		w.due, w.timer = w.deadline, time.AfterFunc(time.Until(w.deadline), w.onTimer)
	}
	w.Wait()
}

func (w *waiters) onTimer() {
	w.L.Lock()
	defer w.L.Unlock()
	w.due = time.Time{}
	w.Broadcast()
}

func (w *waiters) stopTimer() {
	if w.timer != nil {
		w.timer.Stop()
	}
}
