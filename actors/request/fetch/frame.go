package fetch

import (
	"sync/atomic"

	"github.com/chronik-go/chronik/storage/partitionlog"
)

// Frame is an encoded response: bytes in memory, interleaved with regions of segment files. A frame has one
// owner, which releases the regions after sending or dropping it. A frame in a Done belongs to that message
// until the receiver calls Take.
type Frame struct {
	Bytes   []byte
	Splices []Splice     // ascending by At
	gone    *atomic.Bool // set once this owner has released the frame or passed it on
}

// NewFrame returns a frame of its parts. The regions belong to it from then on.
func NewFrame(bytes []byte, splices []Splice) Frame {
	frame := Frame{Bytes: bytes, Splices: splices}
	if len(splices) > 0 {
		frame.gone = new(atomic.Bool)
	}
	return frame
}

// Splice is a file region that belongs between Bytes[:At] and Bytes[At:].
type Splice struct {
	At     int
	Region partitionlog.Region
}

// Size returns how many bytes go to the socket.
func (f Frame) Size() int64 {
	size := int64(len(f.Bytes))
	for i := range f.Splices {
		size += f.Splices[i].Region.Length
	}
	return size
}

// take transfers the frame to a new owner. A later Release by the old owner has no effect.
func (f Frame) take() Frame {
	if f.gone == nil {
		return f
	}
	if f.gone.Swap(true) {
		panic("BUG: got a frame that is gone, want one that was neither taken nor released")
	}
	f.gone = new(atomic.Bool)
	return f
}

// Release releases the file regions of the frame. Only the first call has an effect, because a file that is
// released twice would be closed while others read it.
func (f Frame) Release() {
	if f.gone != nil && f.gone.Swap(true) {
		return
	}
	for i := range f.Splices {
		f.Splices[i].Region.Release()
	}
}
