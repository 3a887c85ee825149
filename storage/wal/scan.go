package wal

import (
	"github.com/chronik-go/chronik/storage/vfs"
)

// EntryFunc receives the data of an entry and its position in the file. data is valid only during the call.
type EntryFunc func(position int64, group GroupID, data []byte)

// Scan calls fn for the entries of a file that is no longer written, in log order. It ends where a replay
// would end, and skips damaged records. A damaged file header is a *[CorruptError].
func Scan(fsys vfs.FS, dir string, sequence uint32, fn EntryFunc) error {
	f := &file{path: FilePath(dir, sequence), sequence: uint64(sequence)}
	var err error
	if f.handle, err = fsys.Open(f.path); err != nil {
		return err
	}
	defer f.handle.Close()
	if err := f.readHeader(0); err != nil {
		return err
	}
	walk, err := newWalker(f)
	if err != nil {
		return err
	}
	return walk.intactRecords(func(r record) error {
		if r.kind == kindEntry {
			fn(r.position+recordHeaderSize, r.group, r.payload)
		}
		return nil
	})
}

// intactRecords calls fn for the intact records of all frames up to the torn tail.
func (w *walker) intactRecords(fn func(record) error) error {
	head, _, err := w.header(headPosition)
	position, sequence := int64(headPosition), head.sequence
	for err == nil {
		var h frameHeader
		var ok bool
		if h, ok, err = w.frame(position, sequence, fn); ok || err != nil {
			position, sequence = alignUp(h.end(position), alignment), sequence+1
			continue
		}
		if ok, err = w.provesDurable(position+alignment, sequence); !ok {
			break
		}
		position, sequence, err = w.salvage(position, sequence, fn)
	}
	return err
}

// salvage calls fn for the intact records between a damaged frame and the next intact frame header, and
// returns the position and the number of that frame. Data cannot pose as a record, because checksums start
// from the file's random seed. first is the number of the damaged frame.
func (w *walker) salvage(
	from int64, first uint64, fn func(record) error,
) (to int64, sequence uint64, err error) {
	sequence = first + 1 // without a further header, the largest number that one could have
	for to = from + alignment; to < w.size; to += alignment {
		h, ok, err := w.header(to)
		if err != nil {
			return 0, 0, err
		}
		if ok {
			sequence = h.sequence
			break
		}
		sequence++
	}
	b, err := w.bytes(from, to-from)
	for at := 0; err == nil && at < len(b); at++ {
		h, payload, ok := parseRecord(b[at:])
		recent := int64(uint32(sequence)-h.frame) <= (to-from)/alignment
		if ok && recent && h.kind != 0 && little.Uint32(b[at:]) == recordCRC(w.file.seed, b[at:], payload) {
			err = fn(record{h, from + int64(at), payload})
			at += recordHeaderSize + len(payload) - 1
		}
	}
	return to, sequence, err
}
