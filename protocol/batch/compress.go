package batch

import (
	"encoding/binary"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/chronik-go/chronik/internal/liveness"
)

// stepBytes is how much is compressed at a time. The highest levels need seconds for a large batch, which
// would count as a hang without steps of progress.
const stepBytes = 1 << 20

// compress returns data under a codec.
func compress(codec Codec, level int, data []byte) []byte {
	if codec == NoCompression {
		return data
	}
	e := encoder{codec: codec, level: level}
	for ; len(data) > stepBytes; data = data[stepBytes:] {
		e.step(data[:stepBytes], false)
	}
	e.step(data, true)
	return e.out
}

// encoder appends compressed data to out, with the framing that Java clients use. The level is that of
// Kafka's compression.<codec>.level, 0 for the default.
type encoder struct {
	codec Codec
	level int
	out   []byte

	pending *[]byte        // the data of the next step
	begun   bool           // a step was taken
	stream  io.WriteCloser // the library's writer
	frameAt int            // where its output begins in out
	size    int            // of its input
}

var steps = sync.Pool{New: func() any { return new([]byte) }}

// write takes data in pieces of any size. finish has to follow.
func (e *encoder) write(data []byte) {
	if e.codec == NoCompression {
		e.out = append(e.out, data...)
		return
	}
	if e.pending == nil {
		e.pending = steps.Get().(*[]byte)
	}
	for len(*e.pending)+len(data) > stepBytes {
		room := stepBytes - len(*e.pending)
		*e.pending, data = append(*e.pending, data[:room]...), data[room:]
		e.step(*e.pending, false)
		*e.pending = (*e.pending)[:0]
	}
	*e.pending = append(*e.pending, data...)
}

func (e *encoder) finish() []byte {
	if e.pending != nil {
		e.step(*e.pending, true)
		*e.pending = (*e.pending)[:0]
		steps.Put(e.pending)
	}
	return e.out
}

// step compresses up to stepBytes.
func (e *encoder) step(data []byte, last bool) {
	liveness.Advance()
	first := !e.begun
	switch e.begun = true; {
	case e.codec == Snappy:
		if first {
			e.out = append(append(e.out, xerialMagic...), 0, 0, 0, 1, 0, 0, 0, 1)
		}
		scratch := steps.Get().(*[]byte)
		block := snappy.Encode(slices.Grow(*scratch, snappy.MaxEncodedLen(len(data))), data)
		e.out = append(binary.BigEndian.AppendUint32(e.out, uint32(len(block))), block...)
		*scratch = block[:0]
		steps.Put(scratch)
		return
	case e.codec == Zstd && first && last: // Such a frame states its size, and needs no larger window.
		w := takeZstdEncoder(e.level)
		e.out = w.EncodeAll(data, e.out)
		zstdEncoders[zstdSpeed(e.level)].Put(w)
		return
	case first:
		e.stream, e.frameAt = e.open(), len(e.out)
	}
	e.size += len(data)
	_, err := e.stream.Write(data)
	if must(err); last {
		e.close()
	}
}

// Write takes the output of the library's writer.
func (e *encoder) Write(compressed []byte) (int, error) {
	e.out = append(e.out, compressed...)
	return len(compressed), nil
}

func (e *encoder) open() io.WriteCloser {
	switch e.codec {
	case Gzip:
		w, _ := gzipPool(e.level).Get().(*gzip.Writer)
		if w == nil {
			made, err := gzip.NewWriterLevel(nil, gzipLevel(e.level))
			must(err)
			w = made
		}
		w.Reset(e)
		return w
	case LZ4:
		w := lz4.NewWriter(e)
		must(w.Apply(
			lz4.BlockSizeOption(lz4.Block64Kb), // a reader needs a buffer of this size
			lz4.CompressionLevelOption(lz4Level(e.level)),
		))
		return w
	case Zstd:
		w := takeZstdEncoder(e.level)
		w.Reset(e)
		return w
	}
	panic("BUG: got an unknown codec, want one of five")
}

// close ends the stream, and gives the writer back to its pool.
func (e *encoder) close() {
	must(e.stream.Close())
	switch w := e.stream.(type) {
	case *gzip.Writer:
		gzipPool(e.level).Put(w)
	case *zstd.Encoder:
		w.Reset(nil) // The pool must not keep a large result alive.
		zstdEncoders[zstdSpeed(e.level)].Put(w)
		// Some clients, such as older versions of kafka-python, read a large frame only if it states its size.
		const atDescriptor, fourByteSize = 4, 2 << 6
		e.out[e.frameAt+atDescriptor] |= fourByteSize
		e.out = slices.Insert(e.out, e.frameAt+atWindow+1, binary.LittleEndian.AppendUint32(nil, uint32(e.size))...)
	}
}

// gzipWriters pools writers for each level from gzip.DefaultCompression up, because a new writer allocates a
// megabyte.
var gzipWriters [gzip.BestCompression - gzip.DefaultCompression + 1]sync.Pool

func gzipPool(level int) *sync.Pool { return &gzipWriters[gzipLevel(level)-gzip.DefaultCompression] }

func gzipLevel(level int) int {
	if level == 0 {
		return gzip.DefaultCompression
	}
	return min(max(level, gzip.DefaultCompression), gzip.BestCompression)
}

// lz4Default is Kafka's default of compression.lz4.level. It stands for the fast compressor there and here;
// all others are depths of a search, of which the library has nine.
const lz4Default = 9

var lz4Levels = [...]lz4.CompressionLevel{
	lz4.Level1, lz4.Level2, lz4.Level3, lz4.Level4, lz4.Level5, lz4.Level6, lz4.Level7, lz4.Level8, lz4.Level9,
}

func lz4Level(level int) lz4.CompressionLevel {
	if level <= 0 || level == lz4Default {
		return lz4.Fast
	}
	return lz4Levels[min(level, len(lz4Levels))-1]
}

// zstdEncoders pools encoders for each level, because a new encoder allocates megabytes. The library's
// level above these is not used: one such encoder takes 100 MB.
var zstdEncoders [zstd.SpeedBestCompression + 1]channelPool

func zstdSpeed(level int) zstd.EncoderLevel {
	if level == 0 {
		return zstd.SpeedDefault
	}
	return min(zstd.EncoderLevelFromZstd(level), zstd.SpeedBestCompression)
}

// takeZstdEncoder returns an encoder for the caller alone. About one for each CPU is in use at a time.
func takeZstdEncoder(level int) *zstd.Encoder {
	if w, _ := zstdEncoders[zstdSpeed(level)].Get().(*zstd.Encoder); w != nil {
		return w
	}
	w, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstdSpeed(level)))
	must(err)
	return w
}

// must panics on an error. None is expected, because the compressors write to memory.
func must(err error) {
	if err != nil {
		panic("BUG: got a failing compression to memory: " + err.Error())
	}
}
