package wal

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/chronik-go/chronik/storage/vfs"
)

const (
	logSuffix   = ".wal"
	spareSuffix = ".spare"
)

// file is a file of the log, open for reading, and the newest one for writing.
type file struct {
	handle                vfs.File
	path                  string
	sequence, incarnation uint64
	seed                  uint32
	version               uint32
	owner                 [ownerSize]byte
	capacity              int64   // bytes allocated
	end                   int64   // of the valid part; in the newest file the next frame goes there
	live                  int     // live entries in it, and those that a Loader has still to read
	wanted                bool    // the keeper gets it when it has no live entries
	abandoned             bool    // it is damaged; see Abandon
	references            bool    // some of its entries refer to data outside of the log
	startSize             int64   // fileHeader.size
	flips                 []int64 // positions, in bits, that a replay has corrected
}

// newFile returns a file that is to be written, with a new incarnation and no handle yet.
func newFile(sequence uint64, version uint32, o Options) *file {
	f := &file{sequence: sequence, incarnation: o.Incarnation(), version: version, owner: o.Owner}
	f.seed = seedOf(f.incarnation)
	return f
}

func fileName(sequence uint64, suffix string) string { return fmt.Sprintf("%010d%s", sequence, suffix) }

// parseName returns the sequence number in the name of a log file.
func parseName(name, suffix string) (uint64, bool) {
	digits, ok := strings.CutSuffix(name, suffix)
	if !ok {
		return 0, false
	}
	sequence, err := strconv.ParseUint(digits, 10, 32)
	return sequence, err == nil && fileName(sequence, suffix) == name
}

// readHeader takes the identity of the file from its header. Any incarnation is welcome if want is 0. It
// returns false if the header is damaged.
func (f *file) readHeader(want uint64) (bool, error) {
	var b [fileHeaderSize]byte
	if _, err := f.handle.ReadAt(b[:], 0); err != nil && !isEOF(err) && !isUnreadable(err) {
		return false, fmt.Errorf("read %s: %w", f.path, err)
	}
	h, ok := decodeFileHeader(b[:])
	switch {
	case !ok:
		return false, nil
	case h.version > fileVersion:
		return false, fmt.Errorf("%s has version %d, this program knows %d: %w",
			f.path, h.version, fileVersion, ErrNewerFormat)
	case h.version == 0 || h.sequence != f.sequence:
		return false, f.corrupt(0, "header is that of file %d", h.sequence)
	case want != 0 && h.incarnation != want:
		return false, f.corrupt(0, "file was replaced by another one of the same name")
	}
	f.incarnation, f.seed, f.owner, f.version = h.incarnation, seedOf(h.incarnation), h.owner, h.version
	f.startSize = h.size
	return true, nil
}

func (f *file) corrupt(position int64, format string, values ...any) *CorruptError {
	return &CorruptError{File: f.path, Position: position, Reason: fmt.Sprintf(format, values...)}
}
