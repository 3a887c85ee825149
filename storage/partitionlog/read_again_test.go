package partitionlog

import (
	"bytes"
	"io"
	"slices"
	"testing"

	"github.com/chronik-go/chronik/storage/vfs"
)

func TestARegionThatChangesAfterItsReadFailsWhenItIsVerifiedAgain(t *testing.T) {
	c := newExtentCase(t, 1<<20)
	size := int64(len(c.batches[0]))
	region, err := c.log.View().Read(2, int(3*size+70), true)
	must(t, err)
	defer region.Release()
	for _, step := range []int{1, 60, 61, 4096} {
		read := func() ([]byte, error) {
			var got bytes.Buffer
			rest := io.NewSectionReader(region.Verifying(), 30, region.Length-30)
			_, err := io.CopyBuffer(struct{ io.Writer }{&got}, rest, make([]byte, step))
			return got.Bytes(), err
		}
		if got, err := read(); err != nil || !bytes.Equal(got, slices.Concat(c.batches[2:]...)[30:region.Length]) {
			t.Fatalf("steps of %d: got %d bytes and %v of an intact region", step, len(got), err)
		}
		for _, at := range []int64{7, 25, size - 1, size + 7, 3*size - 1} {
			must(t, c.mem.FlipBit(region.Segment.Name(), region.Position+at, 0))
			if got, err := read(); err == nil || 30+int64(len(got)) >= (at/size+1)*size {
				t.Errorf("steps of %d, a bit at %d: got %d bytes and %v", step, at, len(got), err)
			}
			must(t, c.mem.FlipBit(region.Segment.Name(), region.Position+at, 0))
		}
	}
}

func TestMaxTimestampDoesNotReadATrimmedSegmentWhoseMaximumIsLive(t *testing.T) {
	c := newExtentCase(t, 1<<20)
	appendTo(t, c.log, append(make([]int64, 2000), 5, 0)...)
	must(t, c.log.AdvanceStart(3))
	read := 0
	c.unreadable = func(op vfs.Op) bool { read += op.Length; return false }
	if offset, _, _, _, err := c.log.View().MaxTimestamp(); err != nil || offset != 2024 || read > 3*probeSize {
		t.Errorf("got offset %d and %v after %d bytes", offset, err, read)
	}
}
