package kafkaclient

import (
	"math/bits"
	"sync"
)

// buffers has a pool for each power of two.
var buffers [bits.UintSize]sync.Pool

// Buffer returns an empty buffer with room for at least size bytes, and less than twice as many unless size
// is small.
func Buffer(size int) []byte {
	class := bits.Len(uint(max(size, 512) - 1))
	if buffer, found := buffers[class].Get().(*[]byte); found {
		return (*buffer)[:0]
	}
	return make([]byte, 0, 1<<class)
}

// Recycle gives back a buffer that nothing refers to any more.
func Recycle(buffer []byte) {
	if cap(buffer) > 0 {
		buffers[bits.Len(uint(cap(buffer)))-1].Put(&buffer)
	}
}
