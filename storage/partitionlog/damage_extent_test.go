package partitionlog

import (
	"bytes"
	"fmt"
	"slices"
	"syscall"
	"testing"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// extentCase is a log of equal batches that were all written and read by this process.
type extentCase struct {
	*testing.T
	mem        *vfs.Mem
	shared     *Shared
	log        *Log
	batches    [][]byte
	unreadable func(vfs.Op) bool
}

func newExtentCase(t *testing.T, segmentBytes int64) *extentCase {
	c := &extentCase{T: t, mem: newMem(t)}
	fs := vfs.NewFaulty(c.mem, func(op vfs.Op) error {
		if op.Kind == vfs.OpRead && c.unreadable != nil && c.unreadable(op) {
			return syscall.EIO
		}
		return nil
	})
	config := smallConfig()
	config.SegmentBytes, c.shared = segmentBytes, NewShared(sharedlog.New(fs, "wal", nil))
	c.log = openLog(t, fs, c.shared.Attach(config, 1), nil, Boot)
	appendTo(t, c.log, make([]int64, 24)...)
	for offset := range c.log.View().End() {
		data, err := readRegion(c.log.View(), offset, 1, true)
		must(t, err)
		c.batches = append(c.batches, data)
	}
	return c
}

// wantLost checks that exactly the batches with bytes between two positions are refused and named.
func (c *extentCase) wantLost(what string, from, to int64, backwards bool) {
	c.Helper()
	size, order := int64(len(c.batches[0])), slices.All(c.batches)
	if backwards {
		order = slices.Backward(c.batches)
	}
	base, next := protocol.Offset(from/size), protocol.Offset((to-1)/size+1)
	for i := range order {
		offset := protocol.Offset(i)
		got, err := readRegion(c.log.View(), offset, 1<<20, true)
		lost := base <= offset && offset < next
		if lost != (err != nil) || !lost && len(got) == 0 || !bytes.HasPrefix(slices.Concat(c.batches[i:]...), got) {
			c.Fatalf("%s: got %d bytes and %v at offset %d; lost: %t", what, len(got), err, i, lost)
		}
	}
	if named := c.shared.Damage(); len(named) != 1 || named[0].Base != base || named[0].Next != next {
		c.Fatalf("%s: got damage %v, want offsets %d to %d", what, named, base, next-1)
	}
}

func TestDamageInARunningLogCostsOnlyItsBatches(t *testing.T) {
	for _, segmentBytes := range []int64{2000, 1 << 20} { // a closed segment, and the active one
		for position := range int64(450) {
			c := newExtentCase(t, segmentBytes)
			must(t, c.mem.FlipBit(c.log.local.segments[0].Name(), position, 1))
			c.wantLost(fmt.Sprint("a bit at ", position), position, position+1, position%2 == 0)
		}
		for _, backwards := range []bool{false, true} {
			c := newExtentCase(t, segmentBytes)
			c.unreadable = func(op vfs.Op) bool {
				return op.Name == c.log.local.segments[0].Name() && op.Offset < 1024 && op.Offset+int64(op.Length) > 512
			}
			c.wantLost("a bad sector", 512, 1024, backwards)

			c = newExtentCase(t, segmentBytes)
			first := c.log.View().span(0)
			file, err := c.mem.OpenReadWrite(first.Name())
			must(t, err)
			must(t, file.Truncate(700))
			c.wantLost("a cut", 700, first.size, backwards)

			c = newExtentCase(t, segmentBytes)
			c.log.local.segments[0].closeFile()
			must(t, c.mem.Remove(first.Name()))
			c.wantLost("a removal", 0, first.size, backwards)
		}
	}
}

func TestOnlyARepairThatGetsFurtherIsProgress(t *testing.T) {
	c, peer := newExtentCase(t, 1<<20), newExtentCase(t, 1<<20)
	recopy := BeginRecopy(c.log)
	for _, attempt := range []struct {
		chunks int
		want   int64
	}{{5, 3}, {5, 3}, {7, 5}} {
		if recopyFrom(t, recopy, peer.log, attempt.chunks); c.shared.RepairProgress() != attempt.want {
			t.Errorf("%+v: got %d", attempt, c.shared.RepairProgress())
		}
		must(t, recopy.Discard())
	}
}
