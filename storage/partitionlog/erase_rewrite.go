package partitionlog

import (
	"io"
	"slices"

	"github.com/chronik-go/chronik/storage/wal"
)

// RemoveHole replaces an erased segment by an ordinary one, which Kafka's tools can
// read. The node must be stopped and the log sorted. checkpoint must write a durable checkpoint of the log.
func (s *Shared) RemoveHole(group wal.GroupID, checkpoint func() error) error {
	l := s.log(group)
	if l == nil {
		return nil
	}
	l.mu.Lock()
	first := l.local.segments[0]
	needed := first.erasureAnnounced && len(first.sharedRanges()) == 0
	var err error
	if needed && first == l.local.last() {
		err = l.closeActive()
	}
	l.mu.Unlock()
	if !needed || err != nil {
		return err
	}
	if err := checkpoint(); err != nil {
		return err
	}
	if v := l.View(); slices.Contains(v.segments[:len(v.segments)-1], first) {
		if err := l.rewrite(v.span(0)); err != nil {
			return err
		}
	}
	return checkpoint()
}

// rewrite is a compaction of one segment that keeps all batches.
func (l *Log) rewrite(sp span) (err error) {
	c := &Compaction{log: l, config: l.config, view: sp.view, spans: []span{sp}, hole: sp.erased.Load()}
	defer c.Close()
	before := l.files.reached()
	if err := c.note(before); err != nil { // Like announce, this clears an earlier swap.
		return err
	}
	if c.group, err = newCleaning(c, c.spans); err != nil {
		return err
	}
	for c.group.changed = true; err == nil; {
		b, failed := c.nextBatch(&c.reader, &c.at, 0)
		if err = failed; err == nil {
			err = c.group.add(b, b)
		}
	}
	if err != io.EOF {
		return err
	}
	if err := c.endGroup(); err != nil {
		return err
	}
	return c.note(before)
}
