package wal

import (
	"math"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// The header and the head of a file only repeat what is known elsewhere. Every frame has the incarnation, and
// the head is the result of replaying the previous file, which is often still there as a kept or spare file.

func inHead(kind uint8) bool { return kind == kindLiveFile || kind == kindState }

// identify stands in for the damaged header of a file. known is its incarnation according to a newer head, or
// 0. The incarnation stays 0 if nothing shows it.
func (d *directory) identify(f *file, known uint64, o Options) (err error) {
	if recorded := o.MinPosition; known == 0 && recorded.File == f.sequence {
		known = recorded.Incarnation
	}
	if known == 0 {
		known, err = d.latestIncarnation(f)
	}
	f.incarnation, f.seed, f.owner, f.version = known, seedOf(known), o.Owner, fileVersion
	return err
}

// latestIncarnation returns the incarnation of the head, or else that of the frame with the highest number. A
// frame that is older than the previous file is left over from an earlier use of this one.
func (d *directory) latestIncarnation(f *file) (uint64, error) {
	walk, err := newWalker(f)
	if err != nil {
		return 0, err
	}
	previous, err := d.predecessorOf(f.sequence)
	latest := frameHeader{sequence: previous.frame}
	for at := int64(headPosition); err == nil && at < walk.size; at += alignment {
		var b []byte
		b, err = walk.bytes(at, frameHeaderSize)
		if h, ok := decodeFrameHeader(b); ok && at == headPosition {
			return h.incarnation, nil
		} else if ok && h.sequence > latest.sequence {
			latest = h
		}
	}
	return latest.incarnation, err
}

// predecessor is an earlier file of the log. The zero value means that there is none.
type predecessor struct {
	name     string
	owner    [ownerSize]byte
	sequence uint64
	frame    uint64 // the number of its head; 0 if that is damaged
}

// predecessorOf returns the newest log file or spare that was written before the given file.
func (d *directory) predecessorOf(sequence uint64) (best predecessor, err error) {
	logs, spares, err := d.list()
	if vfs.IsNotExist(err) {
		return best, nil
	}
	if i, _ := slices.BinarySearch(logs, sequence); i > 0 {
		best = describeFile(d.fsys, d.logPath(logs[i-1]))
		best.sequence = logs[i-1]
	}
	for _, number := range spares {
		spare := describeFile(d.fsys, d.sparePath(number))
		if spare.sequence > best.sequence && spare.sequence < sequence {
			best = spare
		}
	}
	return best, err
}

// OwnerOf returns the Options.Owner with which a file was written, or zero if that cannot be read.
func OwnerOf(fsys vfs.FS, name string) [16]byte { return describeFile(fsys, name).owner }

// describeFile returns what can be read of the start of a file.
func describeFile(fsys vfs.FS, name string) predecessor {
	var b [headPosition + frameHeaderSize]byte
	if handle, err := fsys.Open(name); err == nil {
		_, _ = handle.ReadAt(b[:], 0) // The checksums also detect a failed read.
		_ = handle.Close()            // only read from
	}
	header, _ := decodeFileHeader(b[:])
	head, _ := decodeFrameHeader(b[headPosition:])
	return predecessor{name, header.owner, header.sequence, head.sequence}
}

// rebuildHead is readHead for a damaged head. It takes the state after the previous file, and then the intact
// records of the head.
func (r *recovery) rebuildHead(walk *walker) (position int64, frame uint64, err error) {
	if frame, err = r.inherit(); err != nil {
		return 0, 0, err
	}
	h, headerIntact, err := walk.header(headPosition)
	if err != nil {
		return 0, 0, err
	}
	if headerIntact {
		frame = h.sequence
	}
	position, next, err := walk.nextFrame(headPosition, frame)
	if err == nil {
		err = walk.salvage(headPosition, position, next, func(rec record) {
			if inHead(rec.kind) {
				r.headRecord(rec)
			}
		})
	}
	switch {
	case headerIntact:
		position, r.digest = alignUp(h.end(headPosition), alignment), h.digest
	case position >= walk.size || next != frame+1: // Further frames are damaged, which readTail skips.
		return headPosition, frame, err
	}
	r.note(r.newest.corrupt(headPosition, "bad head"), position-headPosition, false)
	r.gaps = append(r.gaps, gap{}) // A head has no entries, but the digest has to confirm the result.
	return position, frame + 1, err
}

// inherit takes over the state at the end of the previous file, and returns the number of the next frame.
func (r *recovery) inherit() (frame uint64, err error) {
	previous, err := r.dir.predecessorOf(r.newest.sequence)
	if err != nil {
		return 0, err
	}
	if absent := r.newest.sequence - previous.sequence - 1; absent > 0 && absent < math.MaxUint32 {
		// The files in between were released, so they had checkpoints and votes, but no live entries.
		r.gaps = append(r.gaps, gap{
			placeOf(previous.sequence+1, 0), placeOf(r.newest.sequence, 0), r.options.FileBytes,
		})
	}
	if previous.sequence == 0 {
		return 1, nil
	}
	earlier := newRecovery(r.dir, Options{FileBytes: r.options.FileBytes}, true)
	defer earlier.index.closeFiles()
	if err := earlier.run(previous.sequence, previous.name); err != nil {
		return 0, err
	}
	for _, f := range earlier.index.liveFiles() {
		r.older[f.sequence] = liveFile{f.sequence, f.incarnation, f.end}
	}
	for id, g := range earlier.index.groups {
		r.index.groups[id], r.last[id] = g, g.last()
		g.empty()
	}
	r.bases = earlier.bases
	r.gaps = append(r.gaps, earlier.gaps...)
	return earlier.frame + 1, nil
}
