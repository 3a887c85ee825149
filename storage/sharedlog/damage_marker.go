package sharedlog

import (
	"strings"
)

// An empty file <sequence>.damaged says that a batch of that WAL file has failed its verification. The next
// start has the file sorted at once, which finds and reports the damage again.

func (d directory) markerPath(f *file) string {
	return strings.TrimSuffix(d.logPath(f), ".wal") + ".damaged"
}

// markDamaged writes the marker of a file. If that fails, the next reader of the batch finds the damage.
func (d directory) markDamaged(f *file) {
	if f.damaged.Swap(true) {
		return
	}
	if marker, err := d.fs.Create(d.markerPath(f)); err == nil {
		_ = marker.Close()
		_ = d.fs.SyncDir(d.path)
	}
}
