package logsalvage

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
)

// cursor finds the intact batches of a segment file, by ascending offset. It needs no index.
type cursor struct {
	walk    *walker
	segment *listedSegment
	name    string
	reader  format.Scanner
	// at is where the batch with the offset base begins, or should begin. base is openEnd if there is no more.
	at   format.Position
	base protocol.Offset
}

func (w *walker) openCursor(segment *listedSegment) *cursor {
	c := &cursor{
		walk: w, segment: segment, name: format.LogPath(w.in.Dir, segment.Base), base: segment.Base,
	}
	size := segment.fileBytes
	file, err := w.in.FS.Open(c.name)
	if w.check(err); err != nil {
		file, size = format.UnopenedFile{Err: err}, 0
	}
	c.reader = format.NewScanner(file, size, format.ScanBufferSize)
	return c
}

func (c *cursor) close() {
	_ = c.reader.File.Close() // It was only read.
	c.reader.Close()
}

// find is walker.find for the file.
func (c *cursor) find(g *gap, position int64) (b batch.Batch, inPlace bool) {
	if position >= 0 {
		c.at, c.base = position, g.base
	}
	for c.base <= g.base {
		at, wanted := c.at, c.base == g.base
		h, ok := c.header(at)
		if b = nil; ok && h.BaseOffset == c.base {
			b = c.read(at, h)
		}
		if b == nil && !(ok && h.BaseOffset == c.base && c.isFollowed(at, h)) {
			c.search(h)
			continue
		}
		c.at, c.base = at+int64(h.Size), h.NextOffset()
		if wanted && b != nil {
			return b, at == position
		} else if wanted {
			g.endWith(h)
		}
	}
	g.next = min(g.next, c.base)
	return nil, false
}

func (c *cursor) header(at format.Position) (batch.Header, bool) {
	data, _ := c.reader.Bytes(at, batch.HeaderSize) // Unreadable bytes are no header.
	return batch.PeekHeader(data)
}

// read returns the batch of a header, or nil if it is damaged.
func (c *cursor) read(at format.Position, h batch.Header) batch.Batch {
	if at+int64(h.Size) > c.reader.Limit || !c.walk.accepts(c.segment, h, h.BaseOffset) {
		return nil
	}
	var b batch.Batch
	if h.Size <= format.ScanBufferSize {
		b, _ = c.reader.Bytes(at, h.Size)
	} else if sum, err := c.reader.CRC(at, h.Size); err == nil && sum == h.CRC { // A wrong size takes no memory.
		b = c.walk.take(h.Size)
		n, _ := c.reader.File.ReadAt(b, at)
		b = b[:n]
	}
	if len(b) != h.Size || !b.VerifyCRC() {
		return nil
	}
	return b
}

// isFollowed reports whether what follows a batch confirms its size and its offsets.
func (c *cursor) isFollowed(at format.Position, h batch.Header) bool {
	at += int64(h.Size)
	if r := c.segment.ranges.Holding(h.NextOffset()); r != nil && r.From == at {
		return r.Base == h.NextOffset()
	}
	if at == c.reader.Limit || at == c.segment.Size {
		return h.NextOffset() == c.segment.End || countAgrees(h) && h.NextOffset() < c.segment.End
	}
	next, ok := c.header(at)
	return ok && next.BaseOffset == h.NextOffset()
}

// search moves on to the next intact batch after a damaged one. The value of a record may be a batch too, so
// a neighbour has to confirm it.
func (c *cursor) search(damaged batch.Header) {
	for at := range c.reader.Candidates(c.at+batch.HeaderSize, c.reader.Limit) {
		h, ok := c.header(at)
		adjacent := at == c.at+int64(damaged.Size) && h.BaseOffset == c.base+protocol.Offset(damaged.Count)
		if ok && h.BaseOffset > c.base && c.walk.accepts(c.segment, h, h.BaseOffset) &&
			(adjacent || c.isFollowed(at, h)) && c.read(at, h) != nil {
			c.at, c.base = at, h.BaseOffset
			return
		}
	}
	c.base = openEnd
}
