package batch

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/petermattis/goid"

	"github.com/chronik-go/chronik/internal/liveness"
)

// prose is text that has something to find for each level.
func prose(bytes int) []byte {
	var text []byte
	for i := 0; len(text) < bytes; i++ {
		text = fmt.Appendf(text, `{"id":%d,"name":"order %d","state":"%x"} `, i*i*7919, i%977, i*i*i*31)
	}
	return text[:bytes]
}

// TestEachLevelOfCompressionCanBeReadAndCounts: a higher one of Kafka's levels gives no more bytes, and the
// highest fewer than the lowest.
func TestEachLevelOfCompressionCanBeReadAndCounts(t *testing.T) {
	text := prose(200 << 10)
	for codec, levels := range map[Codec][]int{
		Gzip: {1, 5, 9}, LZ4: {9, 1, 4, 17}, Zstd: {-131072, 3, 7, 22}, // 9 of lz4 is the fast one
	} {
		var sizes []int
		for _, level := range append([]int{0}, levels...) {
			b := Build(Options{Codec: codec, Level: level}, Record{Value: text})
			if err := b.Records(func(r Record) bool {
				if !bytes.Equal(r.Value, text) {
					t.Errorf("%v at level %d changes the text", codec, level)
				}
				return true
			}); err != nil {
				t.Errorf("%v at level %d: %v", codec, level, err)
			}
			sizes = append(sizes, len(b))
		}
		if first, last := sizes[1], sizes[len(sizes)-1]; last >= first {
			t.Errorf("%v: got %d bytes at the usual level and at %v, want fewer at the highest", codec, sizes, levels)
		}
	}
}

func TestLargeDataIsCompressedInSteps(t *testing.T) {
	data := bytes.Repeat([]byte("0123456789"), stepBytes/4)
	for _, codec := range []Codec{Gzip, LZ4, Zstd, Zstd} { // The second encoder of zstd comes from the pool.
		watcher := liveness.Watch(goid.Get())
		compressed := compress(codec, 0, data)
		if watcher.Stop(); !watcher.Advanced() {
			t.Errorf("%v: the compression has shown no progress", codec)
		}
		if header := new(zstd.Header); codec == Zstd &&
			(header.Decode(compressed) != nil || header.FrameContentSize != uint64(len(data))) {
			t.Errorf("the frame states %d bytes, want %d", header.FrameContentSize, len(data))
		}
		for _, want := range [][]byte{data, data[:100]} {
			if got, err := Decompress(codec, compressed, len(data)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%v: got %d bytes and %v, want the %d bytes of the input", codec, len(got), err, len(want))
			}
			compressed = compress(codec, 0, data[:100])
		}
	}
}
