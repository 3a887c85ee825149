package wal

import (
	"bytes"
	"fmt"
	"sort"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A record of a kept file is erased by overwriting it with a blank record of the same length. Its frame stays
// valid, and all other data keeps its position. A power failure may tear the record. The next FindBlanks
// finds it again, because that follows the lengths of records and not their checksums. Until then Scan may
// take its frame for the torn tail, so the keeper must durably know the places of its data beforehand.
//
// Live bytes in the same sector are written again with the same content. Like an append to a page with
// acknowledged frames, that relies on a power failure leaving each sector old or new.

// Span is a range of bytes in a file.
type Span struct{ From, To int64 }

// Blanks are the parts of a kept file that are to be erased.
type Blanks struct {
	// Damaged says that some parts are no records, so that their content is unknown.
	Damaged bool
	// Work is the number of bytes that FindBlanks has read, plus those that Write covers.
	Work int64

	seed    uint32
	records []record // without payloads
	rest    []Span
}

// BlankFunc receives an entry that is to be erased: the size of its data, and the first bytes of that.
type BlankFunc func(group GroupID, size int, prefix []byte)

const (
	// prefixBytes is how much of an entry a BlankFunc sees.
	prefixBytes = 64
	// zeroBytes is how much is overwritten at once.
	zeroBytes = 256 << 10
)

// blankSearch is the state of FindBlanks. It reads only the pages that have headers.
type blankSearch struct {
	Blanks
	file    *file
	size    int64
	keep    []Span
	onEntry BlankFunc
	page    [pageSize]byte
	at      int64 // position of page
	err     error // the first failed read
}

// FindBlanks returns all that a kept file holds besides the data in keep, which is ascending: other entries,
// checkpoints, and the remains of an earlier use.
func FindBlanks(fsys vfs.FS, dir string, sequence uint32, keep []Span, fn BlankFunc) (*Blanks, error) {
	f, intact, err := openKept(fsys, dir, sequence)
	if err != nil {
		return nil, err
	}
	defer f.handle.Close()
	s := &blankSearch{file: f, keep: keep, onEntry: fn, at: -pageSize}
	s.Damaged, s.seed = !intact, f.seed
	s.size, s.err = f.handle.Size()
	end := int64(headPosition) // of the last intact frame
	for at := end; at < s.size && s.err == nil; {
		h, ok := decodeFrameHeader(s.read(at))
		if !ok || h.incarnation != f.incarnation || h.flags&flagProof != 0 || !s.addFrame(at, h) {
			at += alignment
			continue
		}
		if at > alignUp(end, alignment) {
			s.Damaged = true
			s.addRest(Span{end, at})
		}
		end = h.end(at)
		at = alignUp(end, alignment)
	}
	s.addRest(Span{end, s.size})
	return &s.Blanks, s.err
}

// read returns enough bytes for a header and a prefix. Those beyond the end of the file are zero.
func (s *blankSearch) read(position int64) []byte {
	const length = recordHeaderSize + prefixBytes
	if position < s.at || position+length > s.at+pageSize {
		n, err := s.file.handle.ReadAt(s.page[:], position)
		if err != nil && !isEOF(err) {
			s.err = fmt.Errorf("read %s at %d: %w", s.file.path, position, err)
		}
		clear(s.page[n:])
		s.at, s.Work = position, s.Work+pageSize
	}
	return s.page[position-s.at:][:length]
}

// keptFrom returns the spans of keep that end after a position.
func (s *blankSearch) keptFrom(position int64) []Span {
	return s.keep[sort.Search(len(s.keep), func(i int) bool { return s.keep[i].To > position }):]
}

// addFrame adds the records of a frame. It adds none, and returns false, unless they fill the frame exactly.
func (s *blankSearch) addFrame(position int64, frame frameHeader) bool {
	at, end, before := position+frameHeaderSize, frame.end(position), len(s.records)
	for n := frame.records; n > 0 && at < min(end, s.size); n-- {
		data := s.read(at)
		h, _, _ := parseRecord(data)
		next := at + recordHeaderSize + int64(h.length)
		kept := s.keptFrom(at)
		if h.frame != uint32(frame.sequence) {
			break
		}
		if (len(kept) == 0 || kept[0].From >= next) && h.length > 0 && h.kind != kindHardState {
			if h.kind == kindEntry {
				s.onEntry(h.group, int(h.length), data[recordHeaderSize:][:min(h.length, prefixBytes)])
			}
			s.records, s.Work = append(s.records, record{recordHeader: h, position: at}), s.Work+next-at
		}
		at = next
	}
	if at != end || end > s.size {
		s.records = s.records[:before]
		return false
	}
	return true
}

// addRest adds bytes outside of intact frames, except for the records of the data that is kept.
func (s *blankSearch) addRest(span Span) {
	for _, kept := range s.keptFrom(span.From) {
		if kept.From >= span.To {
			break
		}
		s.rest, s.Damaged = append(s.rest, Span{span.From, kept.From - recordHeaderSize}), true
		span.From = kept.To
	}
	s.rest = append(s.rest, span)
}

// Write erases the parts in the file or in a copy of it, durably. It skips those that are erased already.
func (b *Blanks) Write(handle vfs.File) error {
	for _, r := range b.records {
		blank := make([]byte, recordHeaderSize+int(r.length))
		h := recordHeader{length: r.length, kind: kindBlank, frame: r.frame}
		h.encode(blank, b.seed, blank[recordHeaderSize:], Sum{})
		if err := overwrite(handle, blank, r.position); err != nil {
			return err
		}
	}
	for _, span := range b.rest {
		if err := zero(handle, span); err != nil {
			return err
		}
	}
	return handle.Sync() // This also covers the truncation in handOver.
}

func zero(handle vfs.File, span Span) error {
	empty := make([]byte, min(max(span.To-span.From, 0), zeroBytes))
	for at := span.From; at < span.To; at += zeroBytes {
		if err := overwrite(handle, empty[:min(span.To-at, zeroBytes)], at); err != nil {
			return err
		}
	}
	return nil
}

// overwrite writes data unless the file has it already.
func overwrite(handle vfs.File, data []byte, position int64) error {
	present := make([]byte, len(data))
	if n, _ := handle.ReadAt(present, position); bytes.Equal(present[:n], data) { // A failed read differs.
		return nil
	}
	_, err := handle.WriteAt(data, position)
	return err
}
