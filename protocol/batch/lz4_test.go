package batch

import (
	"bytes"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pierrec/lz4/v4"
)

// TestLZ4FramesAreReadAsByTheLibrary reads frames of all kinds that clients may write, whole, cut and damaged.
func TestLZ4FramesAreReadAsByTheLibrary(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	data := make([]byte, 300<<10)
	for i := range data {
		if i%8 < 4 || i > 200<<10 { // what comes last does not compress, and is stored
			data[i] = byte(rng.Uint32())
		}
	}
	usual := 0
	for _, options := range [][]lz4.Option{
		nil, {lz4.BlockSizeOption(lz4.Block64Kb)}, {lz4.ChecksumOption(false)}, {lz4.SizeOption(uint64(len(data)))},
		{lz4.BlockChecksumOption(true)}, {lz4.CompressionLevelOption(lz4.Level5), lz4.BlockSizeOption(lz4.Block256Kb)},
	} {
		var frame bytes.Buffer
		w := lz4.NewWriter(&frame)
		must(w.Apply(options...))
		mustWrite(w.Write(data))
		must(w.Close())
		whole := frame.Bytes()
		if _, _, ok := cutLZ4Header(whole); ok {
			usual++
		}
		got, err := readLZ4(whole)
		if err != nil || !bytes.Equal(got, data) {
			t.Errorf("%v: got %d bytes, %v; want %d", options, len(got), err, len(data))
		}
		for range 50 {
			if got, err := readLZ4(whole[:rng.IntN(len(whole)-8)]); err == nil && len(got) > 0 {
				t.Errorf("%v: got %d bytes of a frame that was cut, and no error", options, len(got))
			}
			damaged := bytes.Clone(whole)
			damaged[rng.IntN(64)] ^= 1 << rng.IntN(8)
			_, _ = readLZ4(damaged) // which must not panic
		}
	}
	if usual != 6 {
		t.Errorf("%d kinds of frames were read by our own decoder, want all", usual)
	}
}

// Kafka ends a frame at an empty stored block, and the specification of LZ4 does not.
func TestAnAcceptedLZ4FrameWithAnEmptyBlockIsReadable(t *testing.T) {
	var frame bytes.Buffer
	w := lz4.NewWriter(&frame)
	must(w.Apply(lz4.ChecksumOption(false)))
	mustWrite(w.Write(Build(Options{}, Record{Value: []byte("v")})[HeaderSize:]))
	must(w.Close())
	const emptyBlock, endMark = "\x00\x00\x00\x80", "\x00\x00\x00\x00"
	blocks := strings.TrimSuffix(frame.String(), endMark)
	for end, want := range map[string]bool{
		emptyBlock + endMark: true, emptyBlock: false, emptyBlock + "\x01\x00\x00\x80x" + endMark: false,
	} {
		b := withRecords(LZ4, 1, []byte(blocks+end))
		_, refusal := Rules{Deep: true}.Check(b)
		err := b.Records(func(Record) bool { return true })
		if (refusal == nil) != want || (err == nil) != want {
			t.Errorf("%x: the check gives %v, and reading gives %v", end, refusal, err)
		}
	}
}

func readLZ4(data []byte) ([]byte, error) {
	return Decompress(LZ4, data, MaxDecompressedBytes)
}
