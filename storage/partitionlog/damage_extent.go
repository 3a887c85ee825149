package partitionlog

import (
	"errors"
	"slices"
	"sort"
	"sync"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/filecache"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// fileDamage has the known damage of a segment's file, ascending. It saves readers the search for the next
// intact batch, and does not keep them from trying the bytes again.
type fileDamage struct {
	mu   sync.Mutex
	list *[]*Damage // A slice would keep programs from comparing Segments.
}

func (f *fileDamage) all() []*Damage {
	if f.list == nil {
		return nil
	}
	return *f.list
}

func (f *fileDamage) search(position SegmentPosition) int {
	list := f.all()
	return sort.Search(len(list), func(i int) bool { return max(list[i].to-1, list[i].from) >= position })
}

// reaching returns the first damage that has a position or lies after it, or nil.
func (f *fileDamage) reaching(position SegmentPosition) *Damage {
	f.mu.Lock()
	defer f.mu.Unlock()
	if i := f.search(position); i < len(f.all()) {
		return f.all()[i]
	}
	return nil
}

// add returns d, or the damage that another reader has added for its first byte.
func (f *fileDamage) add(d *Damage) *Damage {
	f.mu.Lock()
	defer f.mu.Unlock()
	i := f.search(d.from)
	if i < len(f.all()) && f.all()[i].from <= d.from {
		return f.all()[i]
	}
	f.list = new(slices.DeleteFunc(slices.Insert(f.all(), i, d), func(other *Damage) bool {
		return d.from < other.from && other.from < d.to
	}))
	return d
}

// forget is called when the bytes of d are intact again.
func (f *fileDamage) forget(d *Damage) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list = new(slices.DeleteFunc(f.all(), func(other *Damage) bool { return other == d }))
}

// skipDamage handles the failure of the batch at a position, which should have the base offset want. It
// reports the damage, and returns a substitute header as span.verified does. Other causes are returned.
func (sp *span) skipDamage(
	r *format.Scanner, at SegmentPosition, want protocol.Offset, cause error,
) (batch.Header, error) {
	if sp.inHole(at) { // The batch was erased while it was read.
		return sp.holeHeader(r, at, want)
	}
	shared, _ := sp.sharedRanges().Part(at, sp.size)
	if _, corrupt := errors.AsType[*CorruptError](cause); !corrupt || shared != nil {
		return batch.Header{}, cause
	}
	d := sp.damage.reaching(at)
	if d == nil || d.from > at {
		d = sp.newDamage(Damage{Base: want, Next: sp.end, Err: cause, from: at, to: sp.size, inFile: true})
		for _, later := range slices.Backward(sp.sharedRanges()) {
			if later.From > at {
				d.to, d.Next = min(later.From, sp.size), min(later.Base, sp.end)
			}
		}
		sp.narrow(r.File, d)
		d = sp.damage.add(d)
	}
	sp.report(d)
	r.Unreadable = d.Err
	return batch.Header{
		BaseOffset: want, LastOffset: min(d.Next, sp.end) - 1, Size: int(min(d.to, sp.size) - at),
		MaxTimestamp: sp.recorded().MaxTimestamp,
	}, nil
}

// endsEarly reports a segment whose batches end at another offset than the next segment begins, as they do
// if a file was cut or removed and the manifest is lost too.
func (sp *span) endsEarly(end protocol.Offset) error {
	err := sp.corrupt(sp.size, "the segment ends at offset %d, want %d", end, sp.end)
	d := sp.newDamage(Damage{Base: end, Next: sp.end, Err: err, from: sp.size, to: sp.size, inFile: true})
	sp.report(sp.damage.add(d))
	return err
}

// narrow ends d at the first intact batch after its beginning, if there is one. It needs no index.
func (sp *span) narrow(file vfs.File, d *Damage) {
	search, probe := sp.scan(file, format.ScanBufferSize), sp.scan(file, probeSize)
	defer search.Close()
	defer probe.Close()
	search.Ahead = d.to
	own, _ := sp.header(&probe, d.from, d.Base) // Its size and its offsets may be intact.
	for at := range search.Candidates(d.from+batch.HeaderSize, d.to) {
		h, err := sp.header(&probe, at, protocol.NoOffset)
		if err == nil && h.BaseOffset > d.Base && at+int64(h.Size) <= d.to &&
			(at == d.from+int64(own.Size) && h.BaseOffset == own.NextOffset() || sp.isFollowed(&probe, at, &h, d)) &&
			sp.verifyCRC(&probe, at, &h) == nil {
			d.to, d.Next = at, h.BaseOffset
			return
		}
	}
}

// isFollowed reports whether the next batch, or the end of d, confirms the base offset of a batch. Its CRC
// does not cover that, and a batch inside the value of a record has a valid CRC too.
func (sp *span) isFollowed(r *format.Scanner, at SegmentPosition, h *batch.Header, d *Damage) bool {
	if at += int64(h.Size); at == d.to {
		return h.NextOffset() == d.Next
	}
	_, err := sp.header(r, at, h.NextOffset())
	return err == nil
}

// acquireForRead is acquire for callers that verify what they read.
func (s *Segment) acquireForRead() (*filecache.Handle, error) {
	h, err := s.acquire()
	if isDamage(err) {
		return new(filecache.Handle).Init(format.UnopenedFile{Err: err}), nil
	}
	return h, err
}

// joinSharedDamage returns the damage that has the batches of d and their damaged neighbours in the same
// shared range. So a lost file makes one entry for each segment, however many batches it had.
func (s *Segment) joinSharedDamage(d *Damage) *Damage {
	f := &s.sharedDamage
	f.mu.Lock()
	defer f.mu.Unlock()
	r := s.sharedRanges().Holding(d.Base)
	if r == nil {
		return d
	}
	d.Next, d.to = min(d.Next, r.Next), min(d.to, r.To) // A gap may reach beyond the range.
	first := f.search(max(d.from-1, r.From))
	after := first
	for ; after < len(f.all()) && f.all()[after].from <= min(d.to, r.To-1); after++ {
		known := f.all()[after]
		if known.from <= d.from && d.to <= known.to {
			return known
		}
		d = s.newDamage(Damage{
			Base: min(d.Base, known.Base), Next: max(d.Next, known.Next), Err: f.all()[first].Err,
			from: min(d.from, known.from), to: max(d.to, known.to),
		})
	}
	f.list = new(slices.Replace(f.all(), first, after, d))
	return d
}

// trimSharedDamage forgets the damage of the batches that have left the shared log.
func (s *Segment) trimSharedDamage() {
	var remaining []*Damage
	f, ranges := &s.sharedDamage, s.sharedRanges()
	f.mu.Lock()
	f.list = new(slices.DeleteFunc(f.all(), func(d *Damage) bool {
		if r := ranges.Holding(d.Base); r != nil && d.Next <= r.Next {
			return false
		}
		for _, r := range ranges {
			if from, to := max(d.from, r.From), min(d.to, r.To); from < to {
				rest := Damage{Base: max(d.Base, r.Base), Next: min(d.Next, r.Next), Err: d.Err, from: from, to: to}
				remaining = append(remaining, s.newDamage(rest))
			}
		}
		s.files.repairs.Add(1)
		return true
	}))
	f.mu.Unlock()
	for _, d := range remaining {
		s.report(d)
	}
}
