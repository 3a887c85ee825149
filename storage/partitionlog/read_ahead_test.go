package partitionlog

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

func TestAReadAheadServesOneReadForAShortTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newExtentCase(t, 1<<30)
		first, reads := c.log.View().End(), 0
		for i := range protocol.Offset(3) {
			large := batch.Build(batch.Options{BaseOffset: first + i}, batch.Record{Value: make([]byte, minAheadBytes)})
			must(t, c.log.Append([]batch.Batch{large}))
		}
		c.unreadable = func(vfs.Op) bool { reads++; return false }
		region, err := c.log.View().Read(first, minAheadBytes, true)
		must(t, err)
		prepare := region.ReadAhead()
		region.Release()
		readNext := func() (verified bool, err error) {
			reads = 0
			next, err := c.log.View().Read(first+1, minAheadBytes, true)
			next.Release()
			return reads > 0, err
		}
		prepare()
		for _, want := range []bool{false, true} {
			if verified, err := readNext(); verified != want || err != nil {
				t.Errorf("got verified %t and %v, want %t", verified, err, want)
			}
		}
		prepare()
		must(t, c.mem.FlipBit(region.Segment.Name(), region.Position+region.Length+1000, 0))
		time.Sleep(aheadTime + 1)
		for range 2 {
			if _, err := readNext(); err == nil {
				t.Error("a damaged batch is served")
			}
			prepare()
		}
	})
}
