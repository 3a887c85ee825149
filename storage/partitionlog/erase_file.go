package partitionlog

import (
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// wiped returns how far the segment is erased.
func (s *Segment) wiped() format.Boundary {
	if e := s.erased.Load(); e != nil {
		return e.Wiped
	}
	return format.Boundary{Offset: s.base}
}

// setErased publishes an erasure, and forgets the damage in its hole. The caller has locked opening.
func (s *Segment) setErased(e *format.Erasure) {
	s.erased.Store(e)
	for _, list := range []*fileDamage{&s.damage, &s.sharedDamage} {
		for d := list.reaching(0); d != nil && d.from < e.End.Position; d = list.reaching(0) {
			if list.forget(d); d.to <= e.End.Position {
				continue
			}
			rest := s.newDamage(Damage{Next: d.Next, Err: d.Err, from: d.from, to: d.to, inFile: d.inFile})
			if d.inFile {
				rest = list.add(rest)
			}
			s.report(rest)
		}
	}
}

// readErased returns bytes of <base>.erased, and the size of that file.
func (s *Segment) readErased(position, bytes int64) (data []byte, size int64, err error) {
	file, err := s.files.fs.Open(s.name(format.SuffixErased))
	if err != nil {
		return nil, 0, err
	}
	defer file.Close()
	data = make([]byte, bytes)
	if n, err := file.ReadAt(data, position); n < len(data) {
		return nil, 0, err
	}
	size, err = file.Size()
	return data, size, err
}

// readErasure returns nil if the file is missing or damaged.
func (s *Segment) readErasure() (*format.Erasure, error) {
	data, size, err := s.readErased(0, format.ErasedHeaderBytes)
	if vfs.IsNoSpace(err) {
		return nil, err
	}
	if err != nil {
		return nil, nil
	}
	return format.ParseErasure(data, size), nil
}

// loadErased returns the erasure of the segment, and the verified rest of the cut batch. Both may be nil.
func (s *Segment) loadErased() (*format.Erasure, batch.Batch, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	current := s.erased.Load()
	stored := current.Stored()
	switch {
	case s.gone.Load():
		return nil, nil, s.lost()
	case stored == nil || stored.RestBytes == 0:
		return stored, nil, nil
	}
	rest, _, err := s.readErased(format.ErasedHeaderBytes, stored.RestBytes)
	switch {
	case err == nil && stored.IsRest(rest):
		if stored != current {
			s.setErased(stored)
		}
		return stored, rest, nil
	case vfs.IsNoSpace(err):
		return nil, nil, err
	case s.files.superseded():
		return nil, nil, errReplaced
	case stored == current:
		again, cut := *stored, stored.Cut // A repair may bring the deleted records of the batch back.
		again.Wiped.Offset = min(again.Wiped.Offset, cut.Offset)
		again.Wiped.Position = min(again.Wiped.Position, cut.Position)
		again.Pending = true
		current = &format.Erasure{Start: cut.Offset, Cut: cut, End: cut, Wiped: again.Wiped, Unreadable: &again}
		s.setErased(current)
	}
	return current, nil, nil
}

// loadErasures reads the erasures of the segments. One that reaches beyond its segment belongs to a State
// that was lost, and must not apply to the batches that are appended instead. One that ends among shared
// batches whose positions are only estimated is made again.
func (o *opening) loadErasures() error {
	l := o.log
	l.local.segments[0].erasureAnnounced = o.state.Shared.Erased
	for i, s := range l.local.segments {
		if !o.named[format.FileName(s.base, format.SuffixErased)] {
			continue
		}
		size := l.local.active.Size
		if i < len(l.local.segments)-1 {
			size = s.info.Load().Size
		}
		e, err := s.readErasure()
		if e != nil && (e.End.Position > size ||
			len(o.moved) > 0 && s.sharedRanges().Holding(e.End.Offset-1) != nil) {
			e, err = nil, l.files.fs.Remove(s.name(format.SuffixErased))
		}
		if err != nil {
			return err
		}
		s.erased.Store(e)
		s.erasureAnnounced = s.erasureAnnounced || e != nil
		l.files.named.Add(1) // An earlier process may have ended before it synced the name.
	}
	return nil
}

// removeUnfinished removes the copies of records that the previous Log of this process was writing. Nobody
// reads them, and they would otherwise outlast their deletion. After an error the next Boot removes them.
func (o *opening) removeUnfinished() {
	f := o.log.files
	for _, name := range slices.Sorted(maps.Keys(o.named)) {
		copied := strings.HasSuffix(name, format.SuffixCleaned) ||
			strings.HasSuffix(name, format.SuffixErased+format.SuffixTemp)
		if copied && format.IsTemporary(name) && f.forgetSwap() == nil {
			_ = f.fs.Remove(f.path(name))
		}
	}
}
