package wal

import (
	"github.com/chronik-go/chronik/storage/vfs"
)

// EntryFunc receives the data of an entry and its position in the file. data is valid only during the call.
type EntryFunc func(position int64, group GroupID, data []byte)

// Scan calls fn for the entries of a file that is no longer written, in log order. It ends where a replay
// would end, and skips damaged and unreadable records. A file that is another one, or in which neither the
// header nor a frame is intact, is a *[CorruptError].
func Scan(fsys vfs.FS, dir string, sequence uint32, fn EntryFunc) error {
	f, _, err := openKept(fsys, dir, sequence)
	if err != nil {
		return err
	}
	defer f.handle.Close()
	walk, err := newWalker(f)
	if err != nil {
		return err
	}
	return walk.intactRecords(func(r record) {
		if r.kind == kindEntry {
			fn(r.position+recordHeaderSize, r.group, r.payload)
		}
	})
}

// openKept opens a file that is no longer written, and reports whether its header is intact.
func openKept(fsys vfs.FS, dir string, sequence uint32) (f *file, intact bool, err error) {
	f = &file{path: FilePath(dir, sequence), sequence: uint64(sequence)}
	if f.handle, err = fsys.Open(f.path); err != nil {
		return nil, false, err
	}
	if intact, err = f.readHeader(0); err == nil && !intact {
		d := directory{fsys: fsys, path: dir}
		if err = d.identify(f, 0, Options{}); err == nil && f.incarnation == 0 {
			err = f.corrupt(0, "bad file header")
		}
	}
	if err != nil {
		_ = f.handle.Close() // only read from
	}
	return f, intact, err
}

// intactRecords calls fn for the intact records of all frames up to the torn tail.
func (w *walker) intactRecords(fn func(record)) error {
	head, _, err := w.header(headPosition)
	position, sequence := int64(headPosition), head.sequence
	for err == nil && position < w.size {
		var h frameHeader
		var ok bool
		if h, ok, err = w.frame(position, sequence, fn); ok || err != nil {
			position, sequence = alignUp(h.end(position), alignment), sequence+1
			continue
		}
		ok, err = w.provesDurable(position+alignment, sequence)
		ok = ok || w.hasFlips(position)
		trimmed := w.size == alignUp(position, pageSize) // handOver cuts a torn frame there
		if err != nil || !ok && (trimmed || !w.hidesFrame(position)) {
			break
		}
		from := position
		if position, sequence, err = w.nextFrame(from, sequence); err == nil {
			err = w.salvage(from, position, sequence, fn)
		}
	}
	return err
}

// nextFrame returns the position and the number of the next frame with an intact header. first is the number
// of the damaged frame at from.
func (w *walker) nextFrame(from int64, first uint64) (to int64, sequence uint64, err error) {
	sequence = first + 1 // without a further header, the largest number that one could have
	for to = from + alignment; to < w.size; to += alignment {
		h, ok, err := w.header(to)
		if err != nil {
			return 0, 0, err
		}
		if ok && (h.flags&flagProof == 0 || h.sequence > first) { // A proof may be outdated.
			sequence = h.sequence
			break
		}
		sequence++
	}
	return to, sequence, nil
}

// salvage calls fn for the intact records between a damaged frame and the result of nextFrame. Data cannot
// pose as a record, because checksums start from the file's random seed.
func (w *walker) salvage(from, to int64, sequence uint64, fn func(record)) error {
	b, err := w.bytes(from, to-from)
	for at := 0; at < len(b); at++ {
		h, payload, ok := parseRecord(b[at:])
		recent := int64(uint32(sequence)-h.frame) <= (to-from)/alignment
		if ok && recent && h.kind != 0 && little.Uint32(b[at:]) == recordCRC(w.file.seed, b[at:], payload) {
			fn(record{h, from + int64(at), payload})
			at += recordHeaderSize + len(payload) - 1
		} else if recent && h.kind == kindEntry && w.onRemains != nil {
			rest := b[at+recordHeaderSize:]
			w.onRemains(record{h, from + int64(at), rest[:min(int64(len(rest)), int64(h.length))]})
		}
	}
	return err
}
