package registry

import "sync"

// bufferBytes is room for a full read and the header of its response.
const bufferBytes = readBytes + 64

// buffers are reused between the reads of a replay. Otherwise loading the topic would leave twice its size as
// garbage, which doubles the resident memory of a large registry.
var buffers = sync.Pool{New: func() any { return new([bufferBytes]byte) }}

// newBuffer returns a slice of the given length with arbitrary content.
func newBuffer(length int) []byte {
	if length < bufferBytes/2 || length > bufferBytes {
		return make([]byte, length)
	}
	return buffers.Get().(*[bufferBytes]byte)[:length]
}

// releaseBuffer allows the reuse of a slice from newBuffer. Nothing may refer to its bytes any more.
func releaseBuffer(buffer []byte) {
	if cap(buffer) == bufferBytes {
		buffers.Put((*[bufferBytes]byte)(buffer[:bufferBytes]))
	}
}
