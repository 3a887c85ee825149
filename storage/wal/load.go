package wal

import (
	"fmt"
	"math"
	"slices"
)

// loadSpan bounds how much is read at once; one larger entry is read alone.
const loadSpan = 1 << 20

// Load returns the state of a group in the log, appended or durable, and false if the group is unknown.
// Entries are read back from the files; one whose checksum does not match is reported as a *[CorruptError],
// which affects only this group.
func (w *WAL) Load(id GroupID) (State, bool, error) {
	r := w.Read(id)
	if r == nil {
		return State{}, false, nil
	}
	if w.dir.failed != nil {
		return State{}, true, w.dir.failed
	}
	state, err := r.all()
	return state, true, err
}

// Loader loads a group incrementally, so that the WAL can be used between two steps. It returns the state as
// of its creation: later appends, checkpoints and removals do not change the result. The files that it has
// yet to read are kept until it is closed.
type Loader struct {
	dir   *directory
	index *entryIndex
	state State
	refs  []ref
	read  int    // how many of the refs
	next  uint64 // index of the entry of refs[read]

	// Entries whose data lies elsewhere and has still to be read, oldest first.
	fills           []fill
	referenceReader referenceReader
}

// Read begins to load a group. It returns nil if the log knows no such group.
func (w *WAL) Read(id GroupID) *Loader {
	g := w.index.groups[id]
	if g == nil {
		return nil
	}
	return w.index.readFrom(&w.dir, w.options.Root, g, g.checkpoint.Index+1)
}

// readFrom begins to load the entries of a group from an index on, which is above the checkpoint. root is
// Options.Root.
func (x *entryIndex) readFrom(dir *directory, root string, g *group, from uint64) *Loader {
	r := &Loader{
		dir: dir, index: x, refs: slices.Clone(g.live()[from-g.checkpoint.Index-1:]), next: from,
		state:           State{Group: g.id, Hard: g.hard, ConfState: g.conf, Checkpoint: g.checkpoint},
		referenceReader: referenceReader{fsys: dir.fsys, root: root},
	}
	if len(r.refs) > 0 {
		r.state.Entries = make([]Entry, 0, len(r.refs))
	}
	x.pin(r.refs)
	return r
}

// all reads the rest and closes the Loader. After an error the State is empty.
func (r *Loader) all() (State, error) {
	defer r.Close()
	if _, err := r.Next(math.MaxInt64); err != nil {
		return State{}, err
	}
	return r.state, nil
}

// Next reads at least so many bytes, or the rest, and returns how many it has read. A span is read as a
// whole. After an error the Loader is over.
func (r *Loader) Next(bytes int64) (read int64, err error) {
	for read < bytes && !r.Done() {
		if r.dir.failed != nil {
			return read, r.dir.failed
		}
		if len(r.fills) > 0 {
			n, err := r.fill()
			if err != nil {
				return read, err
			}
			read += n
			continue
		}
		span := r.refs[r.read:]
		span = span[:spanOf(span)]
		n, err := r.load(span)
		if err != nil {
			return read, err
		}
		r.index.unpin(span)
		r.read += len(span)
		read += n
	}
	return read, nil
}

// Done reports whether everything has been read.
func (r *Loader) Done() bool { return r.read == len(r.refs) && len(r.fills) == 0 }

// State returns the result, which is complete once nothing is left to read.
func (r *Loader) State() State { return r.state }

// Close releases the files. It may be called again.
func (r *Loader) Close() {
	r.index.unpin(r.refs[r.read:])
	r.read, r.fills = len(r.refs), nil
	r.referenceReader.close()
}

// spanOf returns how many of the first refs are read in one go: those in one file that are close enough
// together that at least half of the bytes read belong to them, since the entries keep the memory of the
// whole span.
func spanOf(refs []ref) int {
	start := int64(refs[0].position)
	useful := refs[0].end() - start
	n := 1
	for ; n < len(refs) && refs[n].file == refs[0].file; n++ {
		useful += recordHeaderSize + int64(refs[n].length)
		if span := refs[n].end() - start; span > loadSpan || span > 2*useful {
			break
		}
	}
	return n
}

func (r ref) end() int64 { return int64(r.position) + recordHeaderSize + int64(r.length) }

// load reads a span, and returns how many bytes that were.
func (r *Loader) load(span []ref) (int64, error) {
	f, id := r.index.files[span[0].file], r.state.Group
	start := int64(span[0].position)
	b := make([]byte, span[len(span)-1].end()-start)
	if n, err := f.handle.ReadAt(b, start); n < len(b) {
		return 0, fmt.Errorf("read %s at %d: %w", f.path, start, err)
	}
	f.applyFlips(b, start)
	for _, one := range span {
		index := r.next
		h, payload, ok := decodeRecord(b[int64(one.position)-start:], f.seed)
		if !ok || !isEntry(h.kind) || h.group != id || h.index != index || h.length != one.length {
			return 0, f.corrupt(int64(one.position), "entry %d of group %d is damaged", index, id)
		}
		entry := Entry{Term: h.term, Index: h.index, Type: h.typ}
		if h.kind == kindEntry {
			entry.Data = payload[:len(payload):len(payload)] // an append must not overwrite the next record
		} else if ok = r.fillLater(payload); !ok {
			return 0, f.corrupt(int64(one.position), "entry %d of group %d has an impossible reference", index, id)
		}
		r.state.Entries = append(r.state.Entries, entry)
		r.next++
	}
	return int64(len(b)), nil
}
