package wal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"path"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// referenceFixed is the size of the payload of a reference before the name of the file:
//
//	 0  length   u32   of the data
//	 4  crc      u32   of the data
//	 8  position u64   in the file
//	16  name           of the file, from Options.Root on
const referenceFixed = 16

// maxReference bounds the payload of a reference.
const maxReference = 4096

// reference is the record of an entry whose data is in another file.
type reference struct {
	length, crc uint32
	position    int64
	name        string
}

func decodeReference(payload []byte) (reference, bool) {
	if len(payload) <= referenceFixed || len(payload) > maxReference {
		return reference{}, false
	}
	r := reference{
		length: little.Uint32(payload), crc: little.Uint32(payload[4:]),
		position: int64(little.Uint64(payload[8:])), name: string(payload[referenceFixed:]),
	}
	return r, r.length <= MaxEntryBytes && r.position >= 0 && r.position+int64(r.length) > 0
}

// isEntry reports whether a record stands for an entry.
func isEntry(kind uint8) bool { return kind == kindEntry || kind == kindReference }

// referenceReader reads data that lies outside of the log. Neighbouring entries mostly lie in one file, which
// stays open between them.
type referenceReader struct {
	fsys vfs.FS
	root string
	name string
	file vfs.File
	size int64
}

// fill is an entry that a Loader has still to read the data of.
type fill struct {
	entry int // its place in the State
	reference
}

// fillLater notes that the next entry is a reference with this payload; false if that cannot be one.
func (r *Loader) fillLater(payload []byte) bool {
	reference, ok := decodeReference(payload)
	r.fills = append(r.fills, fill{len(r.state.Entries), reference})
	return ok
}

// fill reads the data of the oldest entry that has none yet, and returns how many bytes that were.
func (r *Loader) fill() (int64, error) {
	f := &r.fills[0]
	data, err := r.referenceReader.read(f.reference)
	if err != nil {
		return 0, err
	}
	r.state.Entries[f.entry].Data = data
	r.fills = r.fills[1:]
	return int64(len(data)), nil
}

func (x *referenceReader) close() {
	if x.file != nil {
		_ = x.file.Close() // only read from
		x.file = nil
	}
}

// read returns the data of a reference. If the data is missing or has changed, that is a
// *CorruptError of that file: it was durable before the reference was written.
func (x *referenceReader) read(r reference) ([]byte, error) {
	name := path.Join(x.root, r.name)
	if err := x.open(name); err != nil {
		return nil, err
	}
	damaged := func(format string, values ...any) error {
		return &CorruptError{File: name, Position: r.position, Reason: fmt.Sprintf(format, values...)}
	}
	if r.position > x.size-int64(r.length) {
		return nil, damaged("the file ends at %d, want data of %d bytes there", x.size, r.length)
	}
	data := make([]byte, r.length)
	if n, err := x.file.ReadAt(data, r.position); n < len(data) {
		return nil, fmt.Errorf("read %s at %d: %w", name, r.position, err)
	}
	if crc := crc32.Checksum(data, castagnoli); crc != r.crc {
		return nil, damaged("data of %d bytes has CRC %08x, want %08x", r.length, crc, r.crc)
	}
	return data, nil
}

func (x *referenceReader) open(name string) error {
	if x.file != nil && x.name == name {
		return nil
	}
	x.close()
	file, err := x.fsys.Open(name)
	if vfs.IsNotExist(err) {
		return &CorruptError{File: name, Reason: "the file is missing, but the log needs it"}
	}
	if err != nil {
		return err
	}
	if x.size, err = file.Size(); err != nil {
		_ = file.Close() // the error worth telling is err
		return fmt.Errorf("read %s: %w", name, err)
	}
	x.name, x.file = name, file
	return nil
}

// versionWithoutKeeper is the last file version of programs that reuse every file that no replay needs.
const versionWithoutKeeper = 2

// migrate starts the first file of this process. A log of version 2 keeps that version until its references
// are inlined, so that the earlier program can still open it if that fails, for example on a full disk.
func (w *WAL) migrate() error {
	w.version = fileVersion
	references := slices.ContainsFunc(w.index.liveFiles(), func(f *file) bool { return f.references })
	if references && w.current.version == versionWithoutKeeper {
		w.version = versionWithoutKeeper
	}
	if err := w.start(0); err != nil || !references {
		return err
	}
	if err := w.inlineReferences(); err != nil || w.version == fileVersion {
		return err
	}
	w.version = fileVersion
	return w.roll(0)
}

// inlineReferences copies the data that entries refer to into the log, so
// that the owners of the other files may truncate them. A group whose data is damaged keeps its references,
// and gets the error from Load.
func (w *WAL) inlineReferences() error {
	mayRefer := func(r ref) bool { return w.index.files[r.file].references }
	for _, id := range w.index.ids() {
		if !slices.ContainsFunc(w.index.groups[id].live(), mayRefer) {
			continue
		}
		state, _, err := w.Load(id)
		if _, damaged := errors.AsType[*CorruptError](err); damaged {
			continue
		}
		if err == nil {
			err = w.Append([]Update{{Group: id, Entries: state.Entries}})
		}
		if err != nil {
			return fmt.Errorf("copy the batches that an earlier version wrote after its last checkpoint: %w", err)
		}
	}
	return w.Sync()
}
