package sharepartition

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/actors/shares/window"
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog"
)

// available returns about how many bytes of records can be handed out now. What has come back does not wait
// for more.
func (a *Actor) available() int {
	settings, view := a.settings(), a.replica.View()
	a.window.Raise(view.Start())
	next := a.window.Next()
	switch {
	case a.recalling:
		return 0
	case next < a.window.End():
		return math.MaxInt
	case a.window.Live() >= settings.Records:
		return 0
	case !settings.Committed:
		return view.Available(next)
	case next >= view.LastStable():
		return 0
	}
	return max(1, view.Available(next)-view.Available(view.LastStable()))
}

// take hands out records of one piece of the log.
func (a *Actor) take(c *kit.Context, m *Acquire) Acquired {
	if bytes := a.available(); bytes == 0 || bytes < m.Least {
		return Acquired{Bytes: bytes}
	}
	settings, view := a.settings(), a.replica.View()
	from, read := a.window.Next(), view.Read
	if settings.Committed {
		read = view.ReadCommitted
	}
	region, err := read(from, m.Bytes, true)
	if err != nil || region.Length == 0 {
		return a.unread(c, err)
	}
	piece := piece{view: view, region: region, from: from}
	if err = piece.look(settings.Committed, a.replica.Config().Compact || region.Remote()); err == nil {
		ranges := a.window.Take(window.Taking{
			To: piece.next, Hidden: piece.hidden, Holder: m.Session, Until: a.after(c, settings.Lock),
			Most: m.Records, Exact: m.Exact, PerPart: m.PerPart, EndOf: piece.endOf,
		}, settings.Limits)
		if len(ranges) > 0 {
			a.options.Metrics.delivered(ranges)
			piece.cut(ranges[len(ranges)-1].Last, m.Bytes)
			return Acquired{Records: &Records{region: piece.region}, Ranges: ranges, Lock: settings.Lock}
		}
	}
	region.Release()
	return a.unread(c, err)
}

// unread is the answer where nothing could be handed out. Damage to our own data is a storage error: the
// client tries another leader instead of passing over records.
func (a *Actor) unread(c *kit.Context, err error) Acquired {
	if err == nil || errors.Is(err, partitionlog.ErrOffsetOutOfRange) {
		return Acquired{}
	}
	if a.maybeRecall(c, err) {
		return Acquired{}
	}
	c.Log().Error().Err(err).Str("topic", a.replica.Topic).Int32("partition", a.replica.Partition).
		Msg("cannot read partition for a share group")
	return Acquired{Code: protocol.KafkaStorageError}
}

// recalled says that records may have come from the bucket.
type recalled struct{}

// maybeRecall waits for records from the bucket, if an error says that they are on their way.
func (a *Actor) maybeRecall(c *kit.Context, err error) bool {
	coming, is := errors.AsType[*partitionlog.NotHere](err)
	if is {
		self := c.Self()
		a.recalling = true
		coming.Await(self.ID(), func() { self.Tell(recalled{}) })
	}
	return is
}

// piece is a region of the log out of which records are handed out.
type piece struct {
	view   *partitionlog.View
	region partitionlog.Region
	from   protocol.Offset // the first one that is wanted
	next   protocol.Offset // after its last whole batch
	hidden []window.Span   // what nobody gets of it
}

// look finds out what the region has. Compaction may have removed what came back, a restore may have left a
// gap, and transactions may have been aborted; only then batches are looked at.
func (p *piece) look(committed, compacted bool) (err error) {
	if p.next, err = p.view.Next(p.region); err != nil {
		return err
	}
	if compacted {
		var base [8]byte
		if _, err := p.region.ReadAt(base[:], 0); err != nil {
			return err
		}
		if first := protocol.Offset(binary.BigEndian.Uint64(base[:])); first > p.from {
			p.hidden = append(p.hidden, window.Span{First: p.from, Last: first - 1})
		}
	}
	if !committed {
		return nil
	}
	aborted, err := p.view.Aborted(p.from, p.region)
	if err != nil || len(aborted) == 0 {
		return err
	}
	return p.hideAborted(aborted)
}

// hideAborted walks through the batches and notes those of aborted transactions, and the marks. A transaction
// goes on until the mark of its producer.
func (p *piece) hideAborted(aborted []partitionlog.AbortedTransaction) error {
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
		if h.IsControl() || h.IsTransactional() && open[h.ProducerID] {
			p.hide(window.Span{First: max(p.from, h.BaseOffset), Last: h.LastOffset})
		}
		if h.IsControl() {
			delete(open, h.ProducerID)
		}
		at += int64(h.Size)
	}
	return nil
}

func (p *piece) hide(s window.Span) {
	if s.Last < s.First {
		return
	}
	if n := len(p.hidden); n > 0 && p.hidden[n-1].Last+1 == s.First {
		p.hidden[n-1].Last = s.Last
		return
	}
	p.hidden = append(p.hidden, s)
}

// endOf returns the offset after the batch that holds an offset.
func (p *piece) endOf(offset protocol.Offset) protocol.Offset {
	one, err := p.view.Read(offset, 0, true)
	if err != nil || one.Length == 0 {
		return p.next
	}
	defer one.Release()
	next, err := p.view.Next(one)
	if err != nil {
		return p.next
	}
	return next
}

// cut leaves out the batches behind the last one of which a record was handed out. The region stays as long
// as it is where the log has changed meanwhile.
func (p *piece) cut(last protocol.Offset, bytes int) {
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
