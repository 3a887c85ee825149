package batch

import (
	"bytes"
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

// compress returns data under a codec, with the framing that Java clients use. The level is that of Kafka's
// compression.<codec>.level, 0 for the default.
func compress(codec Codec, level int, data []byte) []byte {
	var out bytes.Buffer
	switch codec {
	case NoCompression:
		return data
	case Gzip:
		compressGzip(&out, gzipLevel(level), data)
	case Snappy:
		block := snappy.Encode(nil, data)
		framed := append([]byte(nil), xerialMagic...)
		framed = append(framed, 0, 0, 0, 1, 0, 0, 0, 1)
		framed = binary.BigEndian.AppendUint32(framed, uint32(len(block)))
		return append(framed, block...)
	case LZ4:
		w := lz4.NewWriter(&out)
		must(w.Apply(
			lz4.BlockSizeOption(lz4.Block64Kb), // a reader needs a buffer of this size
			lz4.CompressionLevelOption(lz4Level(level)),
		))
		writeInSteps(w, data)
		must(w.Close())
	case Zstd:
		return compressZstd(level, data)
	default:
		panic("BUG: got an unknown codec, want one of five")
	}
	return out.Bytes()
}

// gzipWriters pools writers for each level from gzip.DefaultCompression up, because a new writer allocates a
// megabyte.
var gzipWriters [gzip.BestCompression - gzip.DefaultCompression + 1]sync.Pool

func compressGzip(out *bytes.Buffer, level int, data []byte) {
	pool := &gzipWriters[level-gzip.DefaultCompression]
	w, _ := pool.Get().(*gzip.Writer)
	if w == nil {
		made, err := gzip.NewWriterLevel(nil, level)
		must(err)
		w = made
	}
	w.Reset(out)
	writeInSteps(w, data)
	must(w.Close())
	pool.Put(w)
}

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

// compressZstd compresses data with an encoder that it uses exclusively. About one encoder per CPU is in use
// at a time.
func compressZstd(level int, data []byte) []byte {
	speed := zstd.SpeedDefault
	if level != 0 {
		speed = min(zstd.EncoderLevelFromZstd(level), zstd.SpeedBestCompression)
	}
	w, _ := zstdEncoders[speed].Get().(*zstd.Encoder)
	if w == nil {
		made, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(speed))
		must(err)
		w = made
	}
	defer zstdEncoders[speed].Put(w)
	if len(data) <= stepBytes {
		return w.EncodeAll(data, nil)
	}
	var out bytes.Buffer
	w.ResetContentSize(&out, int64(len(data)))
	defer w.Reset(nil) // The pool must not keep the result alive.
	writeInSteps(w, data)
	must(w.Close())
	return out.Bytes()
}

// stepBytes is how much is compressed between two steps of progress. The highest levels need seconds for a
// large batch, which would count as a hang.
const stepBytes = 1 << 20

func writeInSteps(w io.Writer, data []byte) {
	for step := range slices.Chunk(data, stepBytes) {
		liveness.Advance()
		_, err := w.Write(step)
		must(err)
	}
}

// must panics on an error. None is expected, because the compressors write to memory.
func must(err error) {
	if err != nil {
		panic("BUG: got a failing compression to memory: " + err.Error())
	}
}
