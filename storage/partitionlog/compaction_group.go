package partitionlog

import (
	"fmt"
	"math"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// cleaning writes the segment that replaces some neighbouring ones. compaction_swap.go explains the
// replacement.
type cleaning struct {
	compaction *Compaction
	old        []*Segment
	end        protocol.Offset
	next       int // number of the span after the group
	size       int64
	skipped    int64 // bytes of size that were removed without being read
	file       vfs.File
	index      format.IndexBuilder
	aborted    format.AbortedIndex // entries of the old segments that have not been taken over or left out
	aborts     bool                // the old segments have such entries
	gap        gap
	changed    bool
	buffer     []byte
	unsynced   int64
	recorded   bool // the swap is on record, so the files must stay
	purges     bool // tombstones and markers may go
	purged     protocol.Offset
}

// gap is a range of offsets whose records are gone; last is below base while there is none.
type gap struct {
	base, last protocol.Offset
	epoch      protocol.LeaderEpoch
}

// The new file is written in chunks of writerChunk, and each is on its way to the disk when the next one
// comes. If all of it were left to one sync, the disk would be busy for long, and with it the write-ahead
// log. Frequent syncs would not help, since each waits for the journal of the file system and delays other
// syncs. The few that there are limit the unwritten data on systems where files cannot be written back in
// chunks.
const (
	writerChunk = 256 << 10
	writerSync  = 32 << 20
)

func newCleaning(c *Compaction, spans []span) (*cleaning, error) {
	first, last := spans[0], spans[len(spans)-1]
	g := &cleaning{
		compaction: c, end: last.end, next: c.at + len(spans), index: format.NewIndexBuilder(first.base),
		gap: gap{base: 0, last: -1}, purges: c.log.files.purge.allowed(),
	}
	for _, sp := range spans {
		g.old = append(g.old, sp.Segment)
		g.size += sp.size
	}
	if err := g.loadAborted(spans); err != nil {
		return nil, err
	}
	f := c.log.files
	err := f.whileOwner(func() (err error) {
		g.file, err = f.fs.Create(first.Name() + format.SuffixCleaned)
		return err
	})
	if err != nil {
		return nil, err
	}
	return g, nil
}

// loadAborted gathers the entries of the old segments.
func (g *cleaning) loadAborted(spans []span) error {
	for i := range spans {
		aborts, err := spans[i].aborts()
		if err != nil {
			return err
		}
		if !aborts {
			continue
		}
		x, err := spans[i].indexes()
		if err != nil {
			return err
		}
		g.aborted, g.aborts = append(g.aborted, x.Aborted...), true
	}
	return nil
}

// grow adds the next segment too if the rest of it should fit. Each swap waits for the disk several
// times, so one for each segment would cost far more than writing the few remaining records.
//
// The estimate assumes that twice the fraction of records survives as so far. If even more survive, the new
// segment exceeds segment.bytes, like a segment that was written before that setting was lowered.
func (g *cleaning) grow() (grown bool, err error) {
	c := g.compaction
	if g.next >= len(c.spans) || c.spans[g.next].base >= c.end || g.size-g.skipped >= c.noteEvery() {
		return false, nil
	}
	sp := c.spans[g.next]
	left := func(bytes int64) int64 { return min(bytes, 2*bytes*g.index.Size/g.size) }
	entries := int64(max(g.index.Current.Bytes())) + left(int64(max(sp.info.Load().Mark.Bytes())))
	if g.index.Size+left(sp.size) > c.config.SegmentBytes || entries > int64(c.config.MaxIndexBytes) ||
		g.index.Size+2*sp.size > format.MaxSegmentBytes || sp.end-1-g.index.Base > math.MaxInt32 {
		return false, nil
	}
	if err := g.loadAborted(c.spans[g.next : g.next+1]); err != nil {
		return false, err
	}
	g.old = append(g.old, sp.Segment)
	g.size += sp.size
	g.end = sp.end
	g.next++
	return true, nil
}

// keepAborted takes over the index entry of an abort marker that stays. If the marker is removed its entry
// must not stay: a reader would wait for the marker and skip later records of the producer.
func (g *cleaning) keepAborted(b batch.Batch, stays bool) {
	for len(g.aborted) > 0 && g.aborted.Entry(0).Last <= b.LastOffset() {
		if e := g.aborted.Entry(0); stays && e.Last == b.LastOffset() {
			g.index.AddAborted(e)
		}
		g.aborted = g.aborted[format.AbortedEntrySize:]
	}
}

// add adds the rest of a batch, nil for nothing.
func (g *cleaning) add(b, rest batch.Batch) error {
	if b.IsControl() {
		g.keepAborted(b, rest != nil)
	}
	if rest == nil {
		return g.leaveOut(b)
	}
	if err := g.closeGap(); err != nil {
		return err
	}
	g.changed = g.changed || &rest[0] != &b[0]
	return g.write(rest)
}

// leaveOut removes a whole batch.
func (g *cleaning) leaveOut(b batch.Batch) error {
	h := b.Header()
	g.changed = g.changed || !h.IsFiller()
	return g.widenGap(gap{h.BaseOffset, h.LastOffset, h.LeaderEpoch})
}

// widenGap adds the next offsets to the gap, or begins another one.
func (g *cleaning) widenGap(next gap) error {
	open := g.gap.last >= g.gap.base
	if open && g.gap.epoch == next.epoch && next.last-g.gap.base < math.MaxInt32 {
		g.gap.last = next.last
		return nil
	}
	if err := g.closeGap(); err != nil {
		return err
	}
	g.gap = next
	return nil
}

func (g *cleaning) closeGap() error {
	if g.gap.last < g.gap.base {
		return nil
	}
	filler := batch.Filler(g.gap.base, g.gap.last, g.gap.epoch)
	g.gap.last = g.gap.base - 1
	return g.write(filler)
}

func (g *cleaning) write(b batch.Batch) error {
	if g.index.Size+int64(len(b)) > format.MaxSegmentBytes {
		return fmt.Errorf("%s would get larger than a segment may be", g.old[0].Name())
	}
	h := b.Header()
	g.index.AddHeader(&h, g.compaction.config.IndexIntervalBytes)
	g.buffer = append(g.buffer, b...)
	if len(g.buffer) >= writerChunk {
		return g.flush()
	}
	return nil
}

// flush writes the buffered data.
func (g *cleaning) flush() error {
	at, size := g.index.Size-int64(len(g.buffer)), int64(len(g.buffer))
	if _, err := g.file.WriteAt(g.buffer, at); err != nil {
		return err
	}
	if err := g.file.WriteBack(at, size); err != nil {
		return err
	}
	g.unsynced += size
	g.buffer = g.buffer[:0]
	if g.unsynced < writerSync {
		return nil
	}
	g.unsynced = 0
	return g.file.Sync()
}

// abandon removes the written files, as far as possible.
func (g *cleaning) abandon() {
	f := g.compaction.log.files
	_ = g.file.Close() // it is not needed any more
	if g.recorded {
		return
	}
	_ = f.whileOwner(func() error { return f.removeCleaned(g.old[0].base) })
}
