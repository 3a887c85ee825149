package sharedlog

import (
	"strings"
)

// An empty file <sequence>.damaged says that a batch of that WAL file has failed its verification. The next
// start has the file sorted at once, which finds and reports the damage again.

func (s *Store) markerPath(f *file) string {
	return strings.TrimSuffix(s.logPath(f), ".wal") + ".damaged"
}

// markDamaged writes the marker of a file. If that fails, the next reader of the batch finds the damage.
func (s *Store) markDamaged(f *file) {
	if f.damaged.Swap(true) {
		return
	}
	if marker, err := s.fs.Create(s.markerPath(f)); err == nil {
		_ = marker.Close()
		_ = s.fs.SyncDir(s.dir)
	}
}
