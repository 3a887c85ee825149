package bufferpool

import (
	"math/bits"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"unsafe"
)

// Each doubling from smallest to largest has 1<<stepBits sizes, so at most a ninth of a buffer is unused.
const (
	smallestBits = 6
	largestBits  = 24
	stepBits     = 3
	smallest     = 1 << smallestBits
	largest      = 1 << largestBits
)

// pools has the first bytes of the free buffers, by class.
var pools [(largestBits-smallestBits)<<stepBits + 1]sync.Pool

// classOf returns the smallest class with room for n bytes, which are at most largest, and its size.
func classOf(n int) (class, size int) {
	last := uint(max(n, smallest) - 1)
	shift := bits.Len(last) - 1 - stepBits
	steps := int(last>>shift) + 1
	return (shift+stepBits-smallestBits-1)<<stepBits + steps, steps << shift
}

// Take returns n bytes with undefined content, which the caller fills or discards. n is at least 1.
func Take(n int) []byte {
	if n > largest {
		return Allocate(n)
	}
	class, size := classOf(n)
	if first, found := pools[class].Get().(*byte); found {
		return unsafe.Slice(first, size)[:n]
	}
	return Allocate(size)[:n]
}

// Allocate is Take for memory that will not return to the pool. Zeroing it would cost a fifth of the time to
// receive it, and the standard library exposes unzeroed memory only through strings.Builder.
func Allocate(n int) []byte {
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0)
	return unsafe.Slice(unsafe.StringData(b.String()), n)
}

// Buffer counts the references to some memory. A nil Buffer stands for memory that is not recycled.
type Buffer struct {
	first      *byte
	size       int32
	references atomic.Int32
}

// Own returns a Buffer with one reference for memory that nobody else uses, up to its capacity. It returns
// nil if the pool has no class of that size.
func Own(memory []byte) *Buffer {
	if _, size := classOf(cap(memory)); size != cap(memory) || size > largest {
		return nil
	}
	b := &Buffer{first: unsafe.SliceData(memory), size: int32(cap(memory))}
	b.references.Store(1)
	return b
}

// Retain adds a reference, and returns b. The caller, or someone who waits for it, must have one already.
func (b *Buffer) Retain() *Buffer {
	if b != nil && b.references.Add(1) <= 1 {
		panic("BUG: got a reference to a buffer that is released")
	}
	return b
}

// RetainFor is Retain if data is a part of the memory, and otherwise returns nil.
func (b *Buffer) RetainFor(data []byte) *Buffer {
	start := uintptr(unsafe.Pointer(unsafe.SliceData(data)))
	if b == nil || start-uintptr(unsafe.Pointer(b.first)) >= uintptr(b.size) {
		return nil
	}
	return b.Retain()
}

// Release ends a reference. The caller must not use the memory afterwards.
func (b *Buffer) Release() {
	if b == nil {
		return
	}
	switch left := b.references.Add(-1); {
	case left < 0:
		panic("BUG: got a buffer that is released twice")
	case left == 0:
		if testing.Testing() {
			clear(unsafe.Slice(b.first, b.size))
		}
		class, _ := classOf(int(b.size))
		pools[class].Put(b.first)
	}
}
