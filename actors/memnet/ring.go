package memnet

import "sync"

// bufferBytes bounds the unread bytes in one direction of a connection.
const bufferBytes = 64 << 10

// buffers pools the memory of empty rings, so that busy connections create no garbage.
var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// ring is a ring buffer. It holds no memory while it is empty.
type ring struct {
	memory      *[bufferBytes]byte
	start, size int
}

func (r *ring) free() int { return bufferBytes - r.size }

// write appends as many bytes as fit, and returns their number.
func (r *ring) write(from []byte) int {
	if from = from[:min(len(from), r.free())]; len(from) == 0 {
		return 0
	}
	if r.memory == nil {
		r.memory = buffers.Get().(*[bufferBytes]byte)
	}
	n := copy(r.memory[(r.start+r.size)%bufferBytes:], from)
	copy(r.memory[:], from[n:])
	r.size += len(from)
	return len(from)
}

// read removes up to len(to) bytes, and returns their number.
func (r *ring) read(to []byte) int {
	if to = to[:min(len(to), r.size)]; len(to) == 0 {
		return 0
	}
	n := copy(to, r.memory[r.start:])
	copy(to[n:], r.memory[:])
	r.start = (r.start + len(to)) % bufferBytes
	if r.size -= len(to); r.size == 0 {
		r.release()
	}
	return len(to)
}

// release empties the ring and gives its memory back.
func (r *ring) release() {
	if r.memory != nil {
		buffers.Put(r.memory)
	}
	*r = ring{}
}
