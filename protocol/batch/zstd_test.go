package batch

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// TestALargeWindowTakesMemoryOnlyWhereItIsNeeded: clients ask for it at the highest levels, for any batch.
func TestALargeWindowTakesMemoryOnlyWhereItIsNeeded(t *testing.T) {
	random := make([]byte, 9<<20)
	rng := rand.New(rand.NewPCG(1, 1))
	for i := range random {
		random[i] = byte(rng.Uint32())
	}
	for _, c := range []struct {
		name string
		data []byte
		wide bool
	}{
		{"little", random[:1<<20], false},
		{"what comes again after 9 MiB", bytes.Repeat(random, 2), true},
	} {
		var frame bytes.Buffer
		w, err := zstd.NewWriter(&frame, zstd.WithWindowSize(64<<20), zstd.WithEncoderConcurrency(1),
			zstd.WithEncoderLevel(zstd.SpeedBestCompression))
		must(err)
		mustWrite(w.Write(c.data))
		must(w.Close())
		memory := allowance{turns: readerTurns}
		d, err := openZstd(frame.Bytes(), &memory)
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		got, err := io.ReadAll(d)
		if err != nil || !bytes.Equal(got, c.data) {
			t.Errorf("%s: got %d bytes, %v; want %d", c.name, len(got), err, len(c.data))
		}
		if wide := memory.large; wide != c.wide {
			t.Errorf("%s in %d bytes: a large window was taken: %v", c.name, frame.Len(), wide)
		}
		d.release()
		memory.release()
	}
	if len(largeTurn) > 0 {
		t.Error("a turn was not given back")
	}
}
