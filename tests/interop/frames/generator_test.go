package frames

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"

	"github.com/chronik-go/chronik/protocol/batch"
)

// framing is one way to compress the records of a batch.
type framing struct {
	name     string
	codec    batch.Codec
	compress func(plain []byte) []byte
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func through(open func(io.Writer) io.WriteCloser) func([]byte) []byte {
	return func(plain []byte) []byte {
		var out bytes.Buffer
		w := open(&out)
		_, err := w.Write(plain)
		must(err)
		must(w.Close())
		return out.Bytes()
	}
}

func lz4With(options ...lz4.Option) func([]byte) []byte {
	return through(func(out io.Writer) io.WriteCloser {
		w := lz4.NewWriter(out)
		must(w.Apply(append(options, lz4.BlockSizeOption(lz4.Block64Kb))...))
		return w
	})
}

// lz4Header gives a frame another descriptor, with its checksum.
func lz4Header(descriptor ...byte) func([]byte) []byte {
	return func(plain []byte) []byte {
		frame := lz4With(lz4.ChecksumOption(false))(plain)
		copy(frame[4:], descriptor)
		return frame
	}
}

func zstdWith(options ...zstd.EOption) func([]byte) []byte {
	return through(func(out io.Writer) io.WriteCloser {
		w, err := zstd.NewWriter(out, append(options, zstd.WithEncoderConcurrency(1), zstd.WithLowerEncoderMem(true))...)
		must(err)
		return w
	})
}

func xerial(encode func(to, plain []byte) []byte) func([]byte) []byte {
	return func(plain []byte) []byte {
		out := []byte("\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01")
		for piece := range slices.Chunk(plain, 200) {
			block := encode(nil, piece)
			out = append(binary.BigEndian.AppendUint32(out, uint32(len(block))), block...)
		}
		return out
	}
}

func raw(encode func(to, plain []byte) []byte) func([]byte) []byte {
	return func(plain []byte) []byte { return encode(nil, plain) }
}

//lint:ignore SA1019 Clients still link this encoder, whose codes Kafka refuses.
var encodeS2 = s2.EncodeBest

var framings = []framing{
	{"gzip", batch.Gzip, through(func(out io.Writer) io.WriteCloser { return gzip.NewWriter(out) })},
	{"gzip with a name", batch.Gzip, through(func(out io.Writer) io.WriteCloser {
		w := gzip.NewWriter(out)
		w.Name, w.Comment, w.Extra = "name", "comment", []byte("extra")
		return w
	})},
	{"snappy", batch.Snappy, raw(s2.EncodeSnappy)},
	{"snappy in a stream", batch.Snappy, xerial(s2.EncodeSnappy)},
	{"s2", batch.Snappy, raw(encodeS2)},
	{"s2 in a stream", batch.Snappy, xerial(encodeS2)},
	{"lz4", batch.LZ4, lz4With(lz4.ChecksumOption(false))},
	{"lz4 with a checksum", batch.LZ4, lz4With()},
	{"lz4 with block checksums", batch.LZ4, lz4With(lz4.BlockChecksumOption(true))},
	{"lz4 with a size", batch.LZ4, func(plain []byte) []byte {
		return lz4With(lz4.SizeOption(uint64(len(plain))))(plain)
	}},
	{"lz4 with linked blocks", batch.LZ4, lz4Header(0x40, 0x40, 0xc0)},
	{"lz4 legacy", batch.LZ4, lz4With(lz4.LegacyOption(true))},
	{"zstd", batch.Zstd, zstdWith(zstd.WithEncoderCRC(false))},
	{"zstd with a checksum", batch.Zstd, zstdWith()},
	{"zstd in one segment", batch.Zstd, zstdWith(zstd.WithSingleSegment(true))},
}

// These are the names of changes that the verdicts refer to.
const (
	whole    = "whole"
	twice    = "in two frames"
	followed = "followed by other bytes"
	skipping = "after a skippable frame"
	cut      = "cut"
	flipped  = "with a flipped bit"
)

// sample is a batch, and how it was made.
type sample struct {
	framing
	change string
	batch  batch.Batch
}

func generate(seed uint64) sample {
	random := rand.New(rand.NewPCG(seed, 0))
	records := make([]batch.Record, 1+random.IntN(5))
	for i := range records {
		for n := range random.IntN(40) {
			records[i].Value = fmt.Appendf(records[i].Value, `{"id":%d,"state":"open"}`, n*random.IntN(3))
		}
	}
	plain := batch.Build(batch.Options{}, records...)
	s := sample{framing: framings[random.IntN(len(framings))]}
	body := plain[batch.HeaderSize:]
	data := s.compress(body)
	switch s.change = []string{whole, twice, followed, skipping, cut, flipped, flipped, flipped}[random.IntN(8)]; s.change {
	case twice:
		half := 1 + random.IntN(len(body)-1)
		data = append(s.compress(body[:half]), s.compress(body[half:])...)
	case followed:
		data = append(data, bytes.Repeat([]byte{byte(random.IntN(2))}, 1+random.IntN(30))...)
	case skipping:
		data = append([]byte("\x50\x2a\x4d\x18\x01\x00\x00\x00x"), data...)
	case cut:
		data = data[:max(0, len(data)-1-random.IntN(12))]
	case flipped:
		near := random.IntN(min(24, len(data)))
		data[[]int{near, len(data) - 1 - near, random.IntN(len(data))}[random.IntN(3)]] ^= 1 << random.IntN(8)
	}
	s.batch = append(plain[:batch.HeaderSize:batch.HeaderSize], data...)
	binary.BigEndian.PutUint32(s.batch[8:], uint32(len(s.batch)-batch.Overhead))
	s.batch[22] = byte(s.codec)
	binary.BigEndian.PutUint32(s.batch[17:], crc32.Checksum(s.batch[21:], crc32.MakeTable(crc32.Castagnoli)))
	return s
}
