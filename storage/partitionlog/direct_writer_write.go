package partitionlog

import (
	"fmt"

	"github.com/chronik-go/chronik/storage/vfs"
	"github.com/chronik-go/chronik/storage/wal"
)

// assignment is an entry and the position that it was given.
type assignment struct {
	entry    *wal.Entry
	position SegmentPosition
}

func (a *assignment) end() SegmentPosition { return a.position + SegmentPosition(len(a.entry.Data)) }

// Begin implements walactor.WriteStarter. Where descriptors are scarce it leaves everything to Write.
func (p *DirectWriter) Begin() {
	if len(p.assigned) == 0 || !p.target.files.handles.mayBegin() {
		return
	}
	p.begun = true
	if p.put(); p.file != nil {
		p.target.writeBack(p.file, p.assigned[0].position, p.assigned[len(p.assigned)-1].end())
	}
}

// Write implements walactor.DirectWriter. If a write fails, the WAL stores its batches inline. The partly
// written data is beyond the end of the log, where nobody reads.
func (p *DirectWriter) Write() (err error) {
	if p.put(); p.file != nil {
		err = p.target.sync(p.file)
	}
	p.finish() // not after a panic: see Abandon
	return err
}

// Abandon implements walactor.DirectWriter.
func (p *DirectWriter) Abandon() {
	for _, one := range p.assigned {
		one.entry.At = nil
	}
	p.mu.Lock()
	p.markInline(p.assigned)
	p.mu.Unlock()
	p.finish()
}

func (p *DirectWriter) finish() {
	if p.file != nil {
		p.file.release()
	}
	if p.begun {
		p.target.files.handles.begun.Add(-1)
	}
	p.assigned, p.target, p.file, p.begun = nil, nil, nil, false
}

// put writes the batches that have been assigned a position, unless it has done so. The file stays open if
// there is something to fsync.
func (p *DirectWriter) put() {
	if len(p.assigned) == 0 || p.file != nil {
		return
	}
	var err error
	if p.file, err = p.target.acquire(); err == nil {
		err = p.target.files.syncNames() // the first time in a segment: its name is new
	}
	if err != nil {
		p.giveUp(p.target, p.assigned, err)
	}
	if err != nil || p.write(p.file, p.target, p.assigned) == 0 {
		p.finish()
	}
}

// write writes batches to their places, neighbours at once, and returns how many it has written.
func (p *DirectWriter) write(h *handle, segment *Segment, assigned []assignment) int {
	name := segment.Name()
	for done := 0; done < len(assigned); {
		next := done + 1
		for next < len(assigned) && assigned[next].position == assigned[next-1].end() {
			next++
		}
		run := assigned[done:next]
		if err := segment.write(h, func() error { return writeRun(h, run) }); err != nil {
			p.giveUp(segment, assigned[done:], err)
			return done
		}
		for _, one := range run {
			one.entry.At = &wal.Location{File: name, Position: one.position}
		}
		done = next
	}
	return len(assigned)
}

// writeRun writes neighbours.
func writeRun(h *handle, run []assignment) error {
	buffers := make([][]byte, len(run))
	for i := range run {
		buffers[i] = run[i].entry.Data
	}
	_, err := h.file.WritevAt(buffers, run[0].position)
	return err
}

// giveUp makes the WAL store inline the batches that could not be written. A full disk is left for the owner
// to find; after any other error the log accepts no more writes.
func (p *DirectWriter) giveUp(s *Segment, run []assignment, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !vfs.IsNoSpace(err) {
		err = fmt.Errorf("append to %s at %d: %w", s.Name(), run[0].position, err)
		_ = s.files.fail(err) // the owner tells it
	}
	p.markInline(run)
}

// markInline records that the WAL stores the batches of run inline.
func (p *DirectWriter) markInline(run []assignment) {
	for _, one := range run {
		if i := p.find(one.entry.Index); i >= 0 {
			p.pending[i].segment = noOffset
		}
	}
}
