package partitionlog

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/sharedlog"
	"github.com/chronik-go/chronik/storage/vfs"
)

// largeReads is a log with three large batches, of which the tests read the second.
type largeReads struct {
	*extentCase
	test   *testing.T
	second protocol.Offset
	reads  int
}

func withLargeReads(t *testing.T, test func(*largeReads)) {
	synctest.Test(t, func(t *testing.T) {
		c := &largeReads{extentCase: newExtentCase(t, 1<<30), test: t}
		first := c.log.View().End()
		for i := range protocol.Offset(3) {
			large := batch.Build(batch.Options{BaseOffset: first + i}, batch.Record{Value: make([]byte, minLargeRead)})
			must(t, c.log.Append([]batch.Batch{large}))
		}
		c.second, c.unreadable = first+1, func(vfs.Op) bool { c.reads++; return false }
		test(c)
	})
}

// readFirst returns the region of the first batch.
func (c *largeReads) readFirst() Region {
	region, err := c.log.View().Read(c.second-1, minLargeRead, true)
	must(c.test, err)
	c.test.Cleanup(region.Release)
	return region
}

// expect reads the second batch, and checks whether the read is "verified", "shared" or "refused".
func (c *largeReads) expect(requested time.Time, want string) {
	c.test.Helper()
	c.reads = 0
	view := c.log.View()
	region, err := view.ReadRequested(requested, view.End(), c.second, minLargeRead, true)
	region.Release()
	got := "shared"
	if err != nil {
		got = "refused"
	} else if c.reads > 0 {
		got = "verified"
	}
	if got != want {
		c.test.Errorf("the read was %s, want %s", got, want)
	}
}

func (c *largeReads) damageSecond(first Region) {
	must(c.test, c.mem.FlipBit(first.Segment.Name(), first.Position+first.Length+1000, 0))
}

func TestAReadAheadServesOneReadForAShortTime(t *testing.T) {
	withLargeReads(t, func(c *largeReads) {
		first := c.readFirst()
		first.ReadAhead()()
		c.expect(time.Time{}, "shared")
		c.expect(time.Time{}, "verified")
		first.ReadAhead()()
		c.damageSecond(first)
		time.Sleep(verifiedTime + 1)
		for range 2 {
			c.expect(time.Time{}, "refused")
			first.ReadAhead()()
		}
	})
}

func TestNothingIsReadAheadOfAReadThatHasCome(t *testing.T) {
	withLargeReads(t, func(c *largeReads) {
		readAhead := c.readFirst().ReadAhead()
		c.expect(time.Time{}, "verified")
		c.reads = 0
		if readAhead(); c.reads > 0 {
			c.test.Error("the batch was read again")
		}
		c.expect(time.Time{}, "verified")
	})
}

func TestReadsShareOnlyAVerificationThatBeganAfterTheirRequest(t *testing.T) {
	withLargeReads(t, func(c *largeReads) {
		first, early := c.readFirst(), time.Now()
		time.Sleep(time.Millisecond)
		c.expect(early, "verified")
		c.expect(early, "shared")
		c.expect(early, "shared")
		c.expect(time.Time{}, "verified")
		c.expect(time.Now(), "verified")
		time.Sleep(verifiedTime + 1)
		c.expect(early, "verified")
		c.damageSecond(first)
		c.expect(time.Now(), "refused")
		c.expect(early, "refused")
	})
}

func TestAVerificationCountsOnlyForTheSameBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := beginVerification()
		v.finish(&Region{Position: 100, Length: 50, Omitted: 10})
		if got := [...]SegmentPosition{v.await(100, 160), v.await(90, 160), v.await(100, 170)}; got != [3]int64{150} {
			t.Errorf("got %v, want 150 for the same read, and 0 for the others", got)
		}
	})
}

func TestNoReaderOfSmallBatchesGetsADamagedOne(t *testing.T) {
	const batches, damaged = 30, 25
	r := attachedLogs(t, 1, Config{TopicID: testTopic})[0]
	for i := range protocol.Offset(batches) {
		r.produce(batch.Build(batch.Options{BaseOffset: i}, batch.Record{Value: make([]byte, 15<<10)}))
	}
	view, size, requested := r.log.View(), len(r.batches[0]), time.Now().Add(-time.Second)
	names, err := r.disk.List(modelWAL)
	must(t, err)
	for _, entry := range names {
		name := modelWAL + "/" + entry
		data, _ := vfs.ReadFile(r.disk, name, 1<<20)
		if at := bytes.Index(data, r.batches[damaged]); at >= 0 {
			must(t, r.disk.FlipBit(name, int64(at+1000), 0))
		}
	}
	var regions [3]Region // The later ones would share a verification.
	for i := range regions {
		regions[i], err = view.ReadRequested(requested, view.End(), 0, batches*size, true)
		if must(t, err); regions[i].Length != int64(batches*size) {
			t.Fatalf("reader %d got %d bytes, want deferred batches", i, regions[i].Length)
		}
	}
	for reader, region := range regions {
		data := make([]byte, region.Length)
		_, err = region.handle.File.ReadAt(data[:batch.HeaderSize], int64((batches-1)*size)) // as View.Next does
		must(t, err)
		_, err = region.Verifying().ReadAt(data, 0)
		must(t, err)
		region.Release()
		if cut, ok := batch.PeekHeader(data[damaged*size:]); !ok || cut.Size <= len(data)-damaged*size {
			t.Errorf("reader %d got the damaged batch", reader)
		}
		if want := slices.Concat(r.batches[:damaged]...); !bytes.HasPrefix(data, want) {
			t.Errorf("reader %d lacks intact batches", reader)
		}
	}
	region, err := view.ReadRequested(requested, view.End(), 0, batches*size, true)
	if region.Release(); err != nil || region.Length != int64(damaged*size) {
		t.Errorf("once the damage is known, got %d bytes and %v", region.Length, err)
	}
	_, err = view.ReadRequested(requested, view.End(), damaged, batches*size, true)
	if _, is := errors.AsType[*sharedlog.DamagedError](err); !is {
		t.Errorf("got %v for the damaged batch", err)
	}
}
