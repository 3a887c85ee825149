package batch

import (
	"bytes"
	"io"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// A zstd frame says how large a window its decoder must keep, and the decoder takes that memory at once,
// however few bytes follow. Clients up to compression level 19 stay within commonWindow; level 22 asks for
// maxWindow, which is Kafka's own limit.
const (
	commonWindow = 8 << 20
	maxWindow    = 128 << 20
	// zstdBuffers is the memory of a decoder beside its window.
	zstdBuffers = 1 << 20
)

// At the highest compression levels clients request such a window even for little data. References cannot
// reach back further than the data, so a frame is first read with a common window, and again with its own if
// that is not enough.
//
//	frame  | magic 4 bytes | descriptor, bit 5: there is no window | window | ...
const (
	atWindow   = 5
	commonByte = 13 << 3 // 2 to the power of 10+13: commonWindow
)

type zstdDecoder struct {
	*zstd.Decoder
	source bytes.Reader
	memory *allowance
	large  bool

	window uint64       // that the frame asks for
	frame  []byte       // set while the frame is tried with a reduced window
	read   int64        // decompressed bytes returned so far
	wide   *zstdDecoder // reads it again with a large window; nil: not in use
}

var zstds = channelPool{sync.Pool{New: func() any { return newZstd(commonWindow) }}}

func newZstd(window uint64) *zstdDecoder {
	d, err := zstd.NewReader(nil,
		zstd.WithDecoderConcurrency(1), // decodes in the caller's goroutine
		zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(window),
		zstd.WithDecoderMaxMemory(MaxDecompressedBytes))
	if err != nil {
		panic("BUG: got zstd options that are refused: " + err.Error())
	}
	return &zstdDecoder{Decoder: d}
}

// openZstd takes the window size from the first frame. Producers write one frame; a later one with a larger
// window is refused by the decoder.
func openZstd(data []byte, memory *allowance) (decoder, error) {
	var header zstd.Header
	decoded := header.Decode(data) == nil
	if header.SingleSegment {
		header.WindowSize = header.FrameContentSize
	}
	large := decoded && header.WindowSize > commonWindow
	switch {
	case large && header.WindowSize > maxWindow:
		return nil, zstd.ErrWindowSizeExceeded
	case large && header.SingleSegment:
		return openLargeZstd(data, header.WindowSize, memory)
	case !memory.take(commonWindow + zstdBuffers):
		return nil, errMemory
	}
	d := zstds.Get().(*zstdDecoder)
	d.source.Reset(data)
	d.memory, d.window = memory, header.WindowSize
	source := io.Reader(&d.source)
	if large {
		start := bytes.Clone(data[:atWindow+1])
		start[atWindow] = commonByte
		d.source.Reset(data[atWindow+1:])
		d.frame, d.read, source = data, 0, io.MultiReader(bytes.NewReader(start), &d.source)
	}
	return d.begin(source)
}

// openLargeZstd opens a decoder for a window above commonWindow.
func openLargeZstd(data []byte, window uint64, memory *allowance) (*zstdDecoder, error) {
	if !memory.take(int(window) + zstdBuffers) {
		return nil, errMemory
	}
	d := newZstd(window)
	d.large = true
	d.source.Reset(data)
	return d.begin(&d.source)
}

func (d *zstdDecoder) begin(source io.Reader) (*zstdDecoder, error) {
	if err := d.Reset(source); err != nil {
		d.release()
		return nil, err
	}
	return d, nil
}

// Read implements io.Reader.
func (d *zstdDecoder) Read(to []byte) (int, error) {
	if d.wide != nil {
		return d.wide.Read(to)
	}
	n, err := d.Decoder.Read(to)
	d.read += int64(n)
	if n > 0 || err == nil || err == io.EOF || d.frame == nil {
		return n, err
	}
	if d.wide, err = openLargeZstd(d.frame, d.window, d.memory); err != nil {
		return 0, err
	}
	if _, err := io.CopyN(io.Discard, d.wide, d.read); err != nil {
		return 0, err
	}
	return d.wide.Read(to)
}

func (d *zstdDecoder) release() {
	d.source.Reset(nil)
	if d.wide != nil {
		d.wide.release()
	}
	d.frame, d.wide = nil, nil
	if d.large {
		d.Close()
		return
	}
	if err := d.Reset(nil); err == nil {
		zstds.Put(d)
	}
}
