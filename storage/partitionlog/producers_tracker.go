package partitionlog

import (
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/producers"
)

// producerTracker follows the producers and the transactions of a log.
//
// Invariant: table reflects exactly the batches below end. That is the end of the log, except from when a
// Restore appends batches to the moment when its last chunk, or the entries that it was ahead of, have
// arrived. open is never behind: it has the transactions that are open at the end of the log.
type producerTracker struct {
	table *producers.Table
	end   protocol.Offset
	open  format.OpenTransactions
}

// update adds a batch to the table, if it is the next one that the table lacks.
func (p *producerTracker) update(b batch.Batch) {
	if b.BaseOffset() == p.end {
		p.table.Update(b)
		p.end = b.NextOffset()
	}
}

// updateAll adds the whole batches in data, which were read from an offset on, even if some before them are
// deleted. It returns where the next batch begins.
func (p *producerTracker) updateAll(data []byte, from protocol.Offset) protocol.Offset {
	for h, ok := batch.PeekHeader(data); ok && h.Size <= len(data); h, ok = batch.PeekHeader(data) {
		p.table.Update(data[:h.Size:h.Size])
		from, data = h.NextOffset(), data[h.Size:]
	}
	p.end = max(p.end, from)
	return from
}

// install takes the table of a snapshot transfer, which reflects the batches below end, unless it is older.
func (p *producerTracker) install(table *producers.Table, end protocol.Offset) {
	if p.end <= end {
		table.Version = p.table.Version + 1 // no snapshot of the old table may pass for this one
		p.table, p.end = table, end
	}
}

// settle takes over the open transactions of a table that has reached the end of the log, and reports whether
// they have changed. Those that were followed meanwhile are the same, except if the log started over in the
// middle of one.
func (p *producerTracker) settle(logEnd protocol.Offset) bool {
	if p.end < logEnd || slices.Equal(p.open, p.table.Open) {
		return false
	}
	p.open = p.table.Open
	return true
}
