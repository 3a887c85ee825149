package sharepartition

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/coordinator/shares/window"
	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// available estimates how many bytes of records can be acquired now. It returns math.MaxInt if records await
// redelivery, or are jobs of a queue, so that they never wait for a session's minimum size.
func (a *Actor) available() int {
	settings, view := a.settings(), a.replica.View()
	if a.jobs != nil {
		if a.pendingChecks > 0 || a.jobs.Counts().Ready == 0 || a.window.InFlight() >= settings.Records {
			return 0
		}
		return math.MaxInt
	}
	a.window.AdvanceStart(view.Start())
	next := a.window.Next()
	switch {
	case a.fetchingRemote, a.pendingChecks > 0:
		return 0
	case next < a.window.End():
		return math.MaxInt
	case a.window.InFlight() >= settings.Records:
		return 0
	case !settings.Committed:
		return view.Available(next)
	case next >= view.LastStable():
		return 0
	}
	return max(1, view.Available(next)-view.Available(view.LastStable()))
}

// acquire reads one region of the log and acquires records from it for the session.
func (a *Actor) acquire(c *kit.Context, m *Acquire) Acquired {
	if a.jobs != nil {
		return a.acquireJobs(c, m)
	}
	if bytes := a.available(); bytes == 0 || bytes < m.MinBytes {
		return Acquired{Bytes: bytes}
	}
	settings := a.settings()
	chunk, err := a.readChunk(m, settings.Committed)
	if err != nil || chunk.region.Length == 0 {
		return a.emptyReply(c, err)
	}
	ranges := a.window.Acquire(window.AcquireRequest{
		To: chunk.next, Skipped: chunk.skipped, Holder: m.Session, Until: a.deadlineAfter(c, settings.Lock),
		MaxRecords: m.MaxRecords, Exact: m.Exact, BatchSize: m.BatchSize, EndOf: chunk.endOf,
	}, settings.Limits)
	if len(ranges) == 0 {
		chunk.region.Release()
		return Acquired{}
	}
	a.options.Metrics.delivered(ranges)
	chunk.trim(ranges[len(ranges)-1].Last, m.MaxBytes)
	return Acquired{Records: &Records{region: chunk.region}, Ranges: ranges, Lock: settings.Lock}
}

// readChunk reads no further than a request can acquire. Clients allow many megabytes for a few hundred
// records, and all bytes of a read are verified.
func (a *Actor) readChunk(m *Acquire, committed bool) (p chunk, err error) {
	view, wanted := a.replica.View(), protocol.Offset(max(1, min(m.MaxRecords, a.settings().Limits.Records)))
	end := view.End()
	if committed {
		end = view.LastStable()
	}
	for allowance := protocol.Offset(0); ; {
		p = chunk{view: view, from: a.window.Next(), next: end}
		to := min(p.endOf(a.window.End()+wanted+allowance-1), end)
		if p.region, err = view.ReadBelow(to, p.from, m.MaxBytes); p.region.Length == 0 {
			return p, err
		}
		if err = p.scan(committed, a.replica.Config().Compact || p.region.Remote()); err != nil {
			p.region.Release()
			return p, err
		}
		var skipped protocol.Offset
		for _, span := range p.skipped {
			skipped += span.Last - span.First + 1
		}
		if skipped <= allowance || p.next < to || to == end {
			return p, nil
		}
		p.region.Release()
		allowance = 2 * skipped
	}
}

// emptyReply returns the reply when no records were acquired; err is the read error, if any. A damaged log
// yields KAFKA_STORAGE_ERROR, so that the client tries another leader instead of skipping records.
func (a *Actor) emptyReply(c *kit.Context, err error) Acquired {
	if err == nil || errors.Is(err, partitionlog.ErrOffsetOutOfRange) {
		return Acquired{}
	}
	if a.maybeAwaitRemoteFetch(c, err) {
		return Acquired{}
	}
	c.Log().Error().Err(err).Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
		Msg("cannot read partition for a share group")
	return Acquired{Code: protocol.KafkaStorageError}
}

// remoteFetched reports that a fetch from remote storage has ended, successfully or not.
type remoteFetched struct{}

// maybeAwaitRemoteFetch reports whether err means that the records are being fetched from remote storage. If
// so, the actor gets remoteFetched when the fetch ends.
func (a *Actor) maybeAwaitRemoteFetch(c *kit.Context, err error) bool {
	pending, is := errors.AsType[*partitionlog.NotCachedError](err)
	if is {
		self := c.Self()
		a.fetchingRemote = true
		pending.Await(self.ID(), func() { self.Tell(remoteFetched{}) })
	}
	return is
}

// chunk is a region of the log from which records are acquired.
type chunk struct {
	view    *partitionlog.View
	region  partitionlog.Region
	from    protocol.Offset // first offset to acquire
	next    protocol.Offset // offset after the region's last whole batch
	skipped []window.Span   // offsets that must not be delivered
}

// scan finds the end of the region and the offsets that must not be delivered. Compaction may have removed
// records that await redelivery, a restore may have left a gap, and transactions may have been aborted. Batch
// headers are read only in those cases.
func (p *chunk) scan(committed, compacted bool) (err error) {
	if p.next, err = p.view.Next(p.region); err != nil {
		return err
	}
	if compacted {
		var base [8]byte
		if _, err := p.region.ReadAt(base[:], 0); err != nil {
			return err
		}
		if first := protocol.Offset(binary.BigEndian.Uint64(base[:])); first > p.from {
			p.skipped = append(p.skipped, window.Span{First: p.from, Last: first - 1})
		}
	}
	var aborted []partitionlog.AbortedTransaction
	if committed {
		aborted, err = p.view.Aborted(p.from, p.region)
	}
	sparse := int64(p.next-p.from) > p.region.Length // A filler may have millions of offsets.
	if err != nil || len(aborted) == 0 && !sparse {
		return err
	}
	return p.skipAborted(aborted)
}

// skipAborted marks the batches of aborted transactions, control batches and fillers as skipped. An aborted
// transaction extends to the next transaction marker of its producer.
func (p *chunk) skipAborted(aborted []partitionlog.AbortedTransaction) error {
	slices.SortFunc(aborted, func(a, b partitionlog.AbortedTransaction) int {
		return cmp.Compare(a.FirstOffset, b.FirstOffset)
	})
	var header [batch.HeaderSize]byte
	open := map[int64]bool{}
	for at := int64(0); at+batch.HeaderSize <= p.region.Length; {
		if _, err := p.region.ReadAt(header[:], at); err != nil {
			return err
		}
		h, whole := batch.PeekHeader(header[:])
		if !whole || h.BaseOffset >= p.next {
			return nil
		}
		for len(aborted) > 0 && aborted[0].FirstOffset <= h.LastOffset {
			open[aborted[0].ProducerID] = true
			aborted = aborted[1:]
		}
		if h.IsControl() || h.IsFiller() || h.IsTransactional() && open[h.ProducerID] {
			p.skip(window.Span{First: max(p.from, h.BaseOffset), Last: h.LastOffset})
		}
		if h.IsControl() {
			delete(open, h.ProducerID)
		}
		at += int64(h.Size)
	}
	return nil
}

func (p *chunk) skip(s window.Span) {
	if s.Last < s.First {
		return
	}
	if n := len(p.skipped); n > 0 && p.skipped[n-1].Last+1 == s.First {
		p.skipped[n-1].Last = s.Last
		return
	}
	p.skipped = append(p.skipped, s)
}

// endOf returns the offset after the batch that holds an offset.
func (p *chunk) endOf(offset protocol.Offset) protocol.Offset {
	next, err := p.view.BatchEnd(offset)
	if err != nil {
		return p.next
	}
	return next
}

// trim shortens the region to end with the batch that contains last, the last acquired offset. If the log has
// changed in the meantime, the region keeps its length.
func (p *chunk) trim(last protocol.Offset, bytes int) {
	if last+1 == p.next && p.region.Length < int64(bytes) {
		return
	}
	one, err := p.view.Read(last, 0, true)
	if err != nil || one.Length == 0 {
		return
	}
	if end := one.Position + one.Length - p.region.Position; one.Segment == p.region.Segment && end > 0 {
		p.region.Length = min(p.region.Length, end)
	}
	one.Release()
}
