package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/protocol"
)

// AdvanceStart raises the log start offset (retention, DeleteRecords). Segments that lie below it whole leave
// the view at once; their files stay until a checkpoint no longer needs them. An offset at or below the
// current start changes nothing; one above the end is ErrOffsetOutOfRange.
func (l *Log) AdvanceStart(start protocol.Offset) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.usable() == nil && start <= l.end && l.remote != nil {
		l.remote = l.remote.From(start)
		if start <= l.start {
			l.publish()
		}
	}
	return l.advanceStart(start)
}

// advanceStart raises the start of the local part.
func (l *Log) advanceStart(start protocol.Offset) error {
	if err := l.usable(); err != nil {
		return err
	}
	if start > l.end {
		return fmt.Errorf("advance the log start to %d, beyond the end %d: %w", start, l.end, ErrOffsetOutOfRange)
	}
	if start <= l.start {
		return nil
	}
	if start == l.end && l.local.active.Size > 0 && l.local.replay.over(l.end, l.local.active.Size) {
		if err := l.local.load(l.View()); err != nil {
			return l.files.fail(err)
		}
		if err := l.local.roll(l.end); err != nil {
			return l.files.fail(err)
		}
	}
	l.start = start
	l.epochs = l.epochs.From(start)
	l.local.retire(l.start)
	l.publish()
	return nil
}

// Expired returns the log start offset that retention asks for at a time (milliseconds since the epoch), and
// false if nothing is due. As in Kafka a segment goes when all of its records are older than RetentionMs, or
// when the log without it still has RetentionBytes; segments go oldest first, and the active one too.
// Segments without timestamps go by the time of their file. Those in a bucket count like local ones.
func (v *View) Expired(now int64, c Config) (newStart protocol.Offset, ok bool) {
	newStart = v.Start()
	cold := v.coldSegments()
	size := v.Size() + bytesOf(cold)
	for _, s := range cold {
		youngest := s.MaxTimestamp
		if youngest < 0 {
			youngest = s.Uploaded
		}
		tooMuch := c.RetentionBytes >= 0 && size-c.RetentionBytes >= s.Bytes
		if !tooMuch && (c.RetentionMs < 0 || now-youngest <= c.RetentionMs) {
			return newStart, newStart > v.Start()
		}
		size, newStart = size-s.Bytes, s.End
	}
	newStart = max(newStart, v.localExpired(now, c.RetentionMs, c.RetentionBytes, size))
	if c.Uploads {
		newStart = min(newStart, v.Remote().End)
	}
	return newStart, newStart > v.Start()
}

// localExpired returns the local log start after dropping the segments that are older than retentionMs, or by
// which a log of size bytes exceeds retentionBytes.
func (v *View) localExpired(now, retentionMs, retentionBytes, size int64) (newStart protocol.Offset) {
	newStart = v.start
	excess := size - retentionBytes
	for i := range v.segments {
		sp := v.span(i)
		if sp.size == 0 || sp.end > v.end {
			break
		}
		tooMuch := retentionBytes >= 0 && excess >= sp.size
		if !tooMuch && !sp.olderThan(now, retentionMs) {
			break
		}
		excess -= sp.size
		newStart = sp.end
	}
	return newStart
}

// olderThan reports whether all records are from more than retention milliseconds before now. Unreadable
// segments are kept.
func (sp *span) olderThan(now, retention int64) bool {
	if retention < 0 {
		return false
	}
	info, err := sp.summary()
	if err != nil {
		return false
	}
	youngest := info.MaxTimestamp
	if youngest < 0 {
		written, err := sp.writtenAt()
		if err != nil {
			return false
		}
		youngest = written.UnixMilli()
	}
	return now-youngest > retention
}
