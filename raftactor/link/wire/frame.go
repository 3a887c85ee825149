package wire

import (
	"errors"
	"fmt"
	"io"

	"google.golang.org/grpc/mem"

	"github.com/chronik-go/chronik/internal/bufferpool"
	"github.com/chronik-go/chronik/internal/bytereader"
)

// version is the first byte of each frame.
const version = 1

// errFrame says that a frame is not what this version writes.
var errFrame = errors.New("frame from a peer is damaged")

// Frame is one message of a gRPC stream or of a Conn. Decoding into a used Frame reuses the Items slice, but
// not the memory that the items refer to.
type Frame struct {
	Items []Item
	Size  int // bytes, set when it is sent or received

	prefix [maxPrefix]byte
	heads  []byte
}

// small is the size up to which bodies are copied into one buffer, which is cheaper than passing a reference.
const small = 1 << 10

// smallBodies bounds such a buffer, which may stay almost empty in a frame of large bodies.
const smallBodies = 8 * small

// bodies gathers the bodies of a frame: references to large ones, copies of small ones.
type bodies struct {
	out     mem.BufferSlice
	pending []byte
	size    int
	most    int // an upper bound of the final size
}

func (b *bodies) add(body []byte) {
	b.size += len(body)
	if len(body) <= small {
		if len(body) > cap(b.pending)-len(b.pending) {
			b.flush()
			b.pending = make([]byte, 0, min(max(b.most-b.size, 0)+len(body), smallBodies))
		}
		b.pending = append(b.pending, body...)
		return
	}
	b.flush()
	b.out = append(b.out, mem.SliceBuffer(body))
}

func (b *bodies) flush() {
	if len(b.pending) > 0 {
		b.out = append(b.out, mem.SliceBuffer(b.pending))
		b.pending = b.pending[len(b.pending):]
	}
}

// maxPrefix is the length of the version and of the longest length of heads.
const maxPrefix = 1 + 4

// encode returns the frame. Large bodies are not copied.
func (f *Frame) encode() (mem.BufferSlice, error) {
	room, bodies := maxPrefix, bodies{out: make(mem.BufferSlice, 1, 2+len(f.Items))}
	for i := range f.Items {
		heads := f.Items[i].heads()
		room, bodies.most = room+heads, bodies.most+f.Items[i].size()-heads
	}
	b := make([]byte, maxPrefix, room)
	for i := range f.Items {
		b = appendItem(b, &bodies, &f.Items[i])
	}
	bodies.flush()
	heads := len(b) - maxPrefix
	if f.Size = len(b) + bodies.size; heads > maxHeads || f.Size > MaxFrame {
		return nil, fmt.Errorf("frame of %d bytes with %d of heads is too large", f.Size, heads)
	}
	// The length is a uvarint padded to a fixed size, so that the heads can be written before it is known.
	b[0] = version
	for i := 1; i < maxPrefix; i++ {
		b[i] = byte(heads)&0x7f | 0x80
		heads >>= 7
	}
	b[maxPrefix-1] &= 0x7f
	bodies.out[0] = mem.SliceBuffer(b)
	return bodies.out, nil
}

// source hands out the parts of a frame that is received.
type source struct {
	from io.Reader
	rest int   // bytes of the frame
	err  error // of the first read that has failed
}

// read fills b, unless a read has failed.
func (s *source) read(b []byte) {
	s.rest -= len(b)
	if s.err == nil {
		_, s.err = io.ReadFull(s.from, b)
	}
}

// buffersReader reads a frame that gRPC has received.
type buffersReader struct {
	buffers mem.BufferSlice
	offset  int // into the first buffer
}

// Read implements io.Reader.
func (r *buffersReader) Read(b []byte) (int, error) {
	if len(r.buffers) == 0 {
		return 0, io.EOF
	}
	n := copy(b, r.buffers[0].ReadOnlyData()[r.offset:])
	if r.offset += n; r.offset == r.buffers[0].Len() {
		r.buffers, r.offset = r.buffers[1:], 0
	}
	return n, nil
}

// take returns a copy of the next n bytes. If fewer remain, it marks r as failed.
func (s *source) take(r *reader, n uint64) []byte { return s.takeInto(bufferpool.Allocate, r, n) }

func (s *source) takeInto(allocate func(int) []byte, r *reader, n uint64) []byte {
	if r.Failed() || s.err != nil || n > uint64(s.rest) {
		r.Fail()
		return nil
	}
	if n == 0 {
		return nil
	}
	b := allocate(int(n))
	s.read(b)
	return b
}

// decode reads a frame. It allocates no memory for data that the frame announces but does not contain.
func (f *Frame) decode(data mem.BufferSlice) error {
	return f.read(&source{from: &buffersReader{buffers: data}, rest: data.Len()})
}

// read reads a frame. A frame that is cut off has no items.
func (f *Frame) read(bodies *source) error {
	err := f.parse(bodies)
	if bodies.err != nil {
		err = fmt.Errorf("frame from a peer is cut off: %v", bodies.err) // It must not match io.EOF.
	}
	if err != nil {
		f.Items = f.Items[:0]
	}
	return err
}

func (f *Frame) parse(bodies *source) error {
	f.Size, f.Items = bodies.rest, f.Items[:0]
	if f.Size > MaxFrame {
		return fmt.Errorf("frame of %d bytes is too large", f.Size)
	}
	prefix := &f.prefix
	if f.Size < maxPrefix {
		return errFrame
	}
	bodies.read(prefix[:])
	if prefix[0] != version {
		return fmt.Errorf("frame from a peer has version %d, this build reads %d: run compatible builds",
			prefix[0], version)
	}
	r := reader{bytereader.New(prefix[1:])}
	heads := r.UvarintUpTo(maxHeads)
	if !r.Done() || heads > uint64(bodies.rest) {
		return errFrame
	}
	if uint64(cap(f.heads)) < heads {
		f.heads = make([]byte, heads)
	}
	bodies.read(f.heads[:heads])
	r = reader{bytereader.New(f.heads[:heads])}
	for r.Len() > 0 && bodies.err == nil {
		f.Items = append(f.Items, decodeItem(&r, bodies))
	}
	if r.Failed() || bodies.rest > 0 {
		return errFrame
	}
	return nil
}
