package partitionlog

import (
	"github.com/chronik-go/chronik/protocol"
	"github.com/chronik-go/chronik/protocol/batch"
	"github.com/chronik-go/chronik/storage/vfs"
)

// replay knows the content of the files beyond the state from which a rebuilt log started. Readers of older
// views may be using those bytes, so the same batches must go to the same places, whatever the current
// configuration says; snapshot_divergence.go explains what happens if other batches come. The zero value
// restricts nothing.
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
