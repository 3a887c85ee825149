package partitionlog

import "slices"

// Close ends the owner's use of the log. Nothing is synced: the write-ahead log has everything that is not in
// a checkpoint. Views stay readable, and files that are being sent stay open until that is done.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unregister()
	l.files.disown(false)
	l.closed = true
	l.futureLog.abort()
	for _, s := range slices.Concat(l.local.segments, l.local.retired) {
		s.closeFile()
	}
	return nil
}

// Delete ends the owner's use of the log and removes it from the disk, see Remove.
func (l *Log) Delete() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unregister()
	l.files.disown(true)
	l.closed = true
	l.futureLog.abort()
	for _, s := range append(l.local.retired, l.local.segments...) {
		s.opening.Lock()
		s.gone.Store(true)
		s.opening.Unlock()
		s.closeFile()
		s.dropIndex()
	}
	return Remove(l.files.fs, l.files.dir, l.config.TopicID)
}
