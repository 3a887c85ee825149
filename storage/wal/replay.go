package wal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

func isEOF(err error) bool { return errors.Is(err, io.EOF) }

// isUnreadable reports whether the error of a read or an open is the fault of the disk or the file, and not
// of the process.
func isUnreadable(err error) bool {
	return err != nil && !vfs.IsNoSpace(err) && !errors.Is(err, fs.ErrPermission) &&
		!errors.Is(err, fs.ErrClosed)
}

// readAhead is how much a walk reads at once.
const readAhead = 1 << 20

// walker reads the frames of one file one after the other.
type walker struct {
	file   *file
	size   int64
	buffer []byte
	at     int64 // position of buffer in the file

	unreadable []int64      // positions of the sectors that could not be read, and count as zeros
	onRemains  func(record) // gets the damaged entries that salvage finds; may be nil
}

func newWalker(f *file) (*walker, error) {
	if f.handle == nil { // A missing file is like an empty one.
		return &walker{file: f}, nil
	}
	size, err := f.handle.Size()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", f.path, err)
	}
	return &walker{file: f, size: size}, nil
}

// bytes returns n bytes from position on, or fewer at the end of the file. They are valid until the next
// call.
func (w *walker) bytes(position, n int64) ([]byte, error) {
	if n = min(n, w.size-position); n <= 0 {
		return nil, nil
	}
	if position >= w.at && position+n <= w.at+int64(len(w.buffer)) {
		return w.buffer[position-w.at:][:n], nil
	}
	want := min(max(n, readAhead), w.size-position)
	if int64(cap(w.buffer)) < want {
		w.buffer = make([]byte, want)
	}
	w.buffer, w.at = w.buffer[:want], position
	read, err := w.file.handle.ReadAt(w.buffer, position)
	switch {
	case err == nil || isEOF(err) && int64(read) == want:
	case isUnreadable(err):
		w.readSectors()
	default:
		w.buffer = w.buffer[:0]
		return nil, fmt.Errorf("read %s at %d: %w", w.file.path, position, err)
	}
	w.file.applyFlips(w.buffer, position)
	return w.buffer[:n], nil
}

// readSectors fills the buffer sector by sector, with zeros for those that cannot be read.
func (w *walker) readSectors() {
	for at, rest := w.at, w.buffer; len(rest) > 0; {
		sector := rest[:min(int64(len(rest)), alignment-at%alignment)]
		if read, _ := w.file.handle.ReadAt(sector, at); read < len(sector) { // The count shows any error.
			clear(sector)
			w.unreadable = append(w.unreadable, at-at%alignment)
		}
		at, rest = at+int64(len(sector)), rest[len(sector):]
	}
}

// hidesFrame reports whether the bad frame at position is unreadable or cut off. A crash does neither.
func (w *walker) hidesFrame(position int64) bool {
	end := position + frameHeaderSize
	if h, ok, _ := w.header(position); ok { // The caller has read it without an error.
		end = h.end(position)
	}
	return end > w.size && w.size < w.file.startSize ||
		slices.ContainsFunc(w.unreadable, func(at int64) bool { return at >= position && at < end })
}

// header returns the frame header at position if there is a valid one of this file's incarnation.
func (w *walker) header(position int64) (frameHeader, bool, error) {
	b, err := w.bytes(position, frameHeaderSize)
	if err != nil {
		return frameHeader{}, false, err
	}
	h, ok := decodeFrameHeader(b)
	return h, ok && h.incarnation == w.file.incarnation, nil
}

// record is one decoded record. The payload is valid during the callback only.
type record struct {
	recordHeader
	position int64
	payload  []byte
}

// frame reads the frame at position, which must be number sequence, and hands its records to fn once all
// of them have been checked. ok is false if it is damaged, missing or another one.
func (w *walker) frame(position int64, sequence uint64, fn func(record)) (frameHeader, bool, error) {
	h, ok, err := w.header(position)
	if err != nil || !ok || h.sequence != sequence || h.length > uint64(w.size) || h.end(position) > w.size {
		return h, false, err
	}
	b, err := w.bytes(position+frameHeaderSize, int64(h.length))
	if err != nil {
		return h, false, err
	}
	if !checkRecords(h, b, w.file.seed) {
		return h, false, nil
	}
	at := 0
	for range h.records {
		r, payload, _ := parseRecord(b[at:])
		fn(record{r, position + frameHeaderSize + int64(at), payload})
		at += recordHeaderSize + len(payload)
	}
	return h, true, nil
}

// checkRecords reports whether b is exactly the records that the header promises.
func checkRecords(h frameHeader, b []byte, seed uint32) bool {
	for range h.records {
		r, payload, ok := decodeRecord(b, seed)
		if !ok || r.frame != uint32(h.sequence) {
			return false
		}
		b = b[recordHeaderSize+len(payload):]
	}
	return len(b) == 0
}

// provesDurable looks for a valid frame after position that was written when frame sequence was known to be
// durable.
func (w *walker) provesDurable(position int64, sequence uint64) (bool, error) {
	for at := position; at < w.size; at += alignment {
		h, ok, err := w.header(at)
		if err != nil {
			return false, err
		}
		if ok && h.durable >= sequence {
			return true, nil
		}
	}
	return false, nil
}
