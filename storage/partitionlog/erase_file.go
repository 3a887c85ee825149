package partitionlog

import (
	"encoding/binary"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// The file <base>.erased describes the hole at the beginning of a segment. If the log starts inside a batch,
// the hole includes that batch, and the file has its remaining records. They do not go back to their place,
// since they may be larger once they are compressed again, and a power failure could tear them.
//
//	.log      | zeros ............ | zeros, was the cut batch | batch | batch | ...
//	                               ^cut                       ^end
//
//	version             uint8   1
//	start               int64   the log start that the erasure is for
//	cut, end            2 x (offset int64, position int64)
//	wiped               offset int64, position int64   what earlier erasures have completed
//	rest bytes, CRC     int64, int64   0 if no batch is cut
//	CRC-32C             uint32  of everything before
//	rest                        the cut batch without its deleted records
//	complete            uint8   appended when the erasure is complete
//
// Without the file the zeros are ordinary damage, which matters only if they include a cut batch.
const (
	erasedVersion     = 1
	erasedHeaderBytes = 1 + 9*8 + 4
)

// boundary is a place in a segment.
type boundary struct {
	offset   protocol.Offset
	position SegmentPosition
}

// erasure is the content of <base>.erased without the batch. A published value is never changed.
type erasure struct {
	start              protocol.Offset
	cut, end           boundary
	wiped              boundary // the disk has no record below its offset, and zeros below its position
	restBytes, restCRC int64
	pending            bool
	// unreadable is the erasure in the file while its batch is damaged. This one then ends before that batch,
	// so that its place is reported and repaired like any other damage.
	unreadable *erasure
}

func (e *erasure) fields() []*int64 {
	return []*int64{
		(*int64)(&e.start), (*int64)(&e.cut.offset), &e.cut.position, (*int64)(&e.end.offset), &e.end.position,
		(*int64)(&e.wiped.offset), &e.wiped.position, &e.restBytes, &e.restCRC,
	}
}

// encode notes the size and the checksum of rest in e, and returns the content of the file.
func (e *erasure) encode(rest batch.Batch) []byte {
	e.restBytes, e.restCRC = int64(len(rest)), int64(crc32.Checksum(rest, castagnoli))
	data := []byte{erasedVersion}
	for _, field := range e.fields() {
		data = binary.BigEndian.AppendUint64(data, uint64(*field))
	}
	return append(withChecksum(data), rest...)
}

func (e erasure) completed() *erasure {
	e.wiped, e.pending = boundary{e.start, e.end.position}, false
	return &e
}

// wiped returns how far the segment is erased.
func (s *Segment) wiped() boundary {
	if e := s.erased.Load(); e != nil {
		return e.wiped
	}
	return boundary{offset: s.base}
}

// setErased publishes an erasure, and forgets the damage in its hole. The caller has locked opening.
func (s *Segment) setErased(e *erasure) {
	s.erased.Store(e)
	for _, list := range []*fileDamage{&s.damage, &s.sharedDamage} {
		for d := list.reaching(0); d != nil && d.from < e.end.position; d = list.reaching(0) {
			if list.forget(d); d.to <= e.end.position {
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
	file, err := s.files.fs.Open(s.name(suffixErased))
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
func (s *Segment) readErasure() (*erasure, error) {
	data, size, err := s.readErased(0, erasedHeaderBytes)
	if vfs.IsNoSpace(err) {
		return nil, err
	}
	if err != nil {
		return nil, nil
	}
	return parseErasure(data, size), nil
}

// parseErasure reads the header at the beginning of a file of that size. It returns nil if that is damaged.
func parseErasure(data []byte, size int64) *erasure {
	if len(data) < erasedHeaderBytes || data[0] != erasedVersion ||
		withoutChecksum(data[:erasedHeaderBytes]) == nil {
		return nil
	}
	e := &erasure{pending: true}
	for i, field := range e.fields() {
		*field = int64(binary.BigEndian.Uint64(data[1+8*i:]))
	}
	if size > erasedHeaderBytes+e.restBytes {
		return e.completed()
	}
	return e
}

// isRest reports whether data is the rest of the cut batch, intact.
func (e *erasure) isRest(data []byte) bool {
	return int64(crc32.Checksum(data, castagnoli)) == e.restCRC
}

// loadErased returns the erasure of the segment, and the verified rest of the cut batch. Both may be nil.
func (s *Segment) loadErased() (*erasure, batch.Batch, error) {
	s.opening.Lock()
	defer s.opening.Unlock()
	current := s.erased.Load()
	stored := current.stored()
	switch {
	case s.gone.Load():
		return nil, nil, s.lost()
	case stored == nil || stored.restBytes == 0:
		return stored, nil, nil
	}
	rest, _, err := s.readErased(erasedHeaderBytes, stored.restBytes)
	switch {
	case err == nil && stored.isRest(rest):
		if stored != current {
			s.setErased(stored)
		}
		return stored, rest, nil
	case vfs.IsNoSpace(err):
		return nil, nil, err
	case s.files.superseded():
		return nil, nil, errReplaced
	case stored == current:
		again, cut := *stored, stored.cut // A repair may bring the deleted records of the batch back.
		again.wiped = boundary{min(again.wiped.offset, cut.offset), min(again.wiped.position, cut.position)}
		again.pending = true
		current = &erasure{start: cut.offset, cut: cut, end: cut, wiped: again.wiped, unreadable: &again}
		s.setErased(current)
	}
	return current, nil, nil
}

// stored returns the erasure that the file has. e may be nil.
func (e *erasure) stored() *erasure {
	if e != nil && e.unreadable != nil {
		return e.unreadable
	}
	return e
}

// loadErasures reads the erasures of the segments. One that reaches beyond its segment belongs to a State
// that was lost, and must not apply to the batches that are appended instead. One that ends among shared
// batches whose positions are only estimated is made again.
func (o *opening) loadErasures() error {
	l := o.log
	l.local.segments[0].erasureAnnounced = o.state.shared.erased
	for i, s := range l.local.segments {
		if !o.named[fileName(s.base, suffixErased)] {
			continue
		}
		size := l.local.active.size
		if i < len(l.local.segments)-1 {
			size = s.info.Load().size
		}
		e, err := s.readErasure()
		if e != nil && (e.end.position > size ||
			len(o.moved) > 0 && s.sharedRanges().holding(e.end.offset-1) != nil) {
			e, err = nil, l.files.fs.Remove(s.name(suffixErased))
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
		copied := strings.HasSuffix(name, suffixCleaned) || strings.HasSuffix(name, suffixErased+suffixTemp)
		if copied && isTemporary(name) && f.forgetSwap() == nil {
			_ = f.fs.Remove(f.path(name))
		}
	}
}
