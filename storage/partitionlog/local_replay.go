package partitionlog

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/partitionlog/internal/format"
	"github.com/chronik-go/chronik/storage/vfs"
)

// replay knows the content of the files beyond the state from which a rebuilt log started. Readers of older
// views may be using those bytes, so the same batches must go to the same places, whatever the current
// configuration says; see maybeDiverge for other batches. The zero value restricts nothing.
type replay struct {
	bases []protocol.Offset // of the segments above the active one, ascending
	size  SegmentPosition   // of the file of the active one
}

// replaying reports whether the files hold something beyond the end of the log.
func (l *localLog) replaying() bool { return len(l.replay.bases) > 0 || l.replay.size > l.active.Size }

// decide reports whether the files say what to do with a batch, and if so, whether it begins a segment.
func (r *replay) decide(b batch.Batch, at SegmentPosition) (decided, roll bool) {
	if len(r.bases) > 0 {
		return true, b.BaseOffset() == r.bases[0]
	}
	return at+int64(len(b)) <= r.size, false
}

// over reports whether the log may begin a segment by itself: if earlier segments are being repeated, their
// boundaries decide. A Restore may raise the log start to an end that had no segment before.
func (r *replay) over(end protocol.Offset, size SegmentPosition) bool {
	if len(r.bases) > 0 {
		return r.bases[0] == end
	}
	return r.size <= size
}

// skip drops segments that the log has passed: copied data covers the place where they began.
func (r *replay) skip(f *files, end protocol.Offset) {
	for len(r.bases) > 0 && r.bases[0] < end {
		f.markObsolete(r.bases[0])
		r.bases = r.bases[1:]
	}
}

// follow is called when a segment has begun.
func (r *replay) follow(active *Segment) error {
	r.size = 0
	if len(r.bases) == 0 || r.bases[0] != active.base {
		return nil
	}
	r.bases = r.bases[1:]
	return r.look(active)
}

// look finds out how long the file of the active segment is.
func (r *replay) look(active *Segment) error {
	file, err := active.files.fs.Stat(active.Name())
	if vfs.IsNotExist(err) {
		return nil
	}
	r.size = file.Size
	return err
}

// Log divergence after a Rebuild. A rebuilt log appends the batches again that its files already have beyond
// its end, and normally finds the same bytes there. But batches from a snapshot transfer may arrive again in
// another form: the sender has compacted more, or another replica sends the original entries. At the first
// batch that differs, the log stops following the old files and starts a new segment:
//
//	state                      | 0.log ~~~~|
//	files                      | 0.log ~~~~ xxxxxxxxxxxxxx|xx 57.log xxx|xx 91.log x|   of the previous Log
//	the log goes on with                   | 31.log ~~~~~~~~~~~~~~~~~~~~~~~ ...
//
// Nothing is overwritten, truncated or changed under its old name while there may be readers. The next flush
// cleans up: left-over files are removed, and 0.log gets the length of its segment. Readers that have a file
// open keep it; those that open one get a newer view (files.outdated).

// maybeDiverge calls diverge if the files hold a different batch where b is about to be appended.
func (l *localLog) maybeDiverge(b batch.Batch, end protocol.Offset) error {
	if !l.replaying() {
		return nil
	}
	same, err := l.matchesFile(b)
	if same || err != nil {
		return err
	}
	return l.diverge(end)
}

// matchesFile reports whether b is compatible with what the file already holds at the end of the log. A
// leader epoch has only one batch with a given base offset, so a different batch of the same epoch is a
// compacted form. A hole, where the batches stayed in the shared log, does not show which form they had.
func (l *localLog) matchesFile(b batch.Batch) (bool, error) {
	h, err := l.last().acquire()
	if vfs.IsNotExist(err) {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	defer h.Release()
	var head [batch.HeaderSize]byte
	if n, err := h.File.ReadAt(head[:], l.active.Size); n < len(head) {
		if err != nil && err != io.EOF {
			return false, fmt.Errorf("read %s at %d: %w", l.last().Name(), l.active.Size, err)
		}
		// The file ends here. If the next one begins at another offset, it belongs to a snapshot transfer
		// that started over.
		return len(l.replay.bases) == 0 || l.replay.bases[0] == b.NextOffset(), nil
	}
	was, ok := batch.PeekHeader(head[:])
	if !ok || was.BaseOffset != b.BaseOffset() || was.LeaderEpoch != b.LeaderEpoch() {
		return false, nil
	}
	return was.Size == len(b) && was.CRC == b.CRC(), nil
}

// diverge stops the replay of the old files. If the active segment's file continues beyond the end of the
// log, it closes that segment and starts a new one.
func (l *localLog) diverge(end protocol.Offset) error {
	s, longer := l.last(), l.replay.size > l.active.Size
	if err := l.leaveReplay(); err != nil {
		return err
	}
	if l.active.Size == 0 {
		s.closeFile()
		l.segments = append(slices.Clone(l.segments[:len(l.segments)-1]), newSegment(l.files, end))
		return removeSegmentFiles(l.files, end)
	}
	if !longer {
		return nil
	}
	l.keepLonger()
	return l.seal(end)
}

// keepLonger postpones the shortening of the active segment's file, which is about to be closed, until the
// next flush.
func (l *localLog) keepLonger() {
	s := l.last()
	s.longer.Store(true)
	s.diverged = true
	l.mustSync(s)
}

// leaveReplay gives up repeating the files beyond the active segment.
func (l *localLog) leaveReplay() error {
	if !l.replaying() {
		return nil
	}
	l.files.markObsolete(l.replay.bases...)
	l.replay = replay{}
	return l.files.whileOwner(func() error {
		l.files.noteSwap()
		return nil
	})
}

// markObsolete records segments that no longer belong to the log.
func (f *files) markObsolete(bases ...protocol.Offset) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.obsolete = append(f.obsolete, bases...)
}

// removeObsolete deletes the files of all obsolete segments.
func (f *files) removeObsolete() error {
	return f.clear(func(protocol.Offset) bool { return true })
}

// removeObsoleteAt deletes the obsolete segment at base, if there is one, so that a new segment can begin
// there.
func (f *files) removeObsoleteAt(base protocol.Offset) error {
	return f.clear(func(obsolete protocol.Offset) bool { return obsolete == base })
}

func (f *files) clear(which func(protocol.Offset) bool) error {
	f.mu.Lock() // a flush must not remove a segment that the owner has begun meanwhile
	defer f.mu.Unlock()
	for i := 0; i < len(f.obsolete); {
		if !which(f.obsolete[i]) {
			i++
			continue
		}
		err := f.whileOwner(func() error { return removeSegmentFiles(f, f.obsolete[i]) })
		if err != nil {
			return err // a later Log has begun segments there, perhaps
		}
		f.obsolete = slices.Delete(f.obsolete, i, i+1)
	}
	return nil
}

// shortenBufferBytes is how much of a segment is copied at once.
const shortenBufferBytes = 1 << 20

// shorten gives the segment a file of the right length. Truncating the existing one would take data from its
// readers; that is done only if there is no space for another one.
func (s *Segment) shorten(size SegmentPosition) error {
	h, err := s.acquire()
	if err != nil {
		return err
	}
	defer h.Release()
	err = s.copyTo(h.File, size)
	if vfs.IsNoSpace(err) {
		if err = s.files.whileOwner(func() error { return h.File.Truncate(size) }); err == nil {
			err = s.sync(h)
		}
	}
	if err != nil {
		return fmt.Errorf("shorten %s to %d bytes: %w", s.Name(), size, err)
	}
	s.longer.Store(false)
	return nil
}

// copyTo replaces the segment's file by a copy of its first size bytes.
func (s *Segment) copyTo(from vfs.File, size SegmentPosition) error {
	temporary := s.Name() + format.SuffixTemp
	to, err := s.files.fs.Create(temporary)
	if err != nil {
		return err
	}
	err = copyFile(to, from, size)
	if err == nil {
		err = to.Sync()
	}
	if err = cmp.Or(err, to.Close()); err != nil {
		_ = s.files.fs.Remove(temporary) // a full disk needs the space
		return err
	}
	s.opening.Lock()
	defer s.opening.Unlock()
	if s.gone.Load() {
		return s.files.fs.Remove(temporary)
	}
	err = s.files.whileOwner(func() error { return s.files.fs.Rename(temporary, s.Name()) })
	if err != nil {
		return err
	}
	s.files.named.Add(1)
	s.logDurable.Store(size)
	s.closeFile()
	return nil
}

func copyFile(to, from vfs.File, size int64) error {
	buffer := make([]byte, min(size, shortenBufferBytes))
	for at := int64(0); at < size; at += int64(len(buffer)) {
		buffer = buffer[:min(int64(len(buffer)), size-at)]
		if n, err := from.ReadAt(buffer, at); n < len(buffer) {
			return err
		}
		if _, err := to.WriteAt(buffer, at); err != nil {
			return err
		}
		if err := to.WriteBack(at, int64(len(buffer))); err != nil {
			return err
		}
	}
	return nil
}
