package main

import (
	"bytes"
	"sync"
)

// recentBytes is how much of the log a node remembers, for those who ask about it over HTTP.
const recentBytes = 512 << 10

// recentLog keeps the last lines of the log. It takes memory as lines come, and no more than recentBytes.
type recentLog struct {
	mu    sync.Mutex
	lines []byte // a ring once it is full
	next  int    // where the next byte goes then
}

// Write implements io.Writer. It never fails.
func (r *recentLog) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	rest := line[max(0, len(line)-recentBytes):]
	if free := recentBytes - len(r.lines); free > 0 {
		first := min(free, len(rest))
		r.lines = append(r.lines, rest[:first]...)
		rest = rest[first:]
	}
	for len(rest) > 0 {
		copied := copy(r.lines[r.next:], rest)
		r.next = (r.next + copied) % recentBytes
		rest = rest[copied:]
	}
	return len(line), nil
}

// Lines returns the last whole lines, the oldest first.
func (r *recentLog) Lines() []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	whole := append(append(make([]byte, 0, len(r.lines)), r.lines[r.next:]...), r.lines[:r.next]...)
	if len(whole) < recentBytes {
		return whole
	}
	_, rest, _ := bytes.Cut(whole, []byte("\n")) // the first line is cut
	return rest
}
