package wal

import (
	"slices"

	"github.com/chronik-go/chronik/storage/vfs"
)

// A pipelined fsync runs on another goroutine while the WAL writes the next frames and starts their fsyncs.
// Without it, an Append on a slow disk spends most of its time waiting for the previous fsync.
//
// Each pipelined fsync has its own file descriptor, which was opened before the frames were written. The
// kernel reports a write-back error once per descriptor. If two fsyncs shared a descriptor, one could consume
// the error and the other would declare the lost frame durable.
//
// The package comment says what a power failure leaves.

// PipelinedSync is an fsync that runs concurrently with appends. The caller calls Run once, and then passes
// it to EndSync.
type PipelinedSync struct {
	file   *file
	handle vfs.File
	frame  uint64 // the last one that it covers
	ran    bool
	err    error
}

// Run syncs. It may block, and nobody else may use the PipelinedSync meanwhile.
func (s *PipelinedSync) Run() {
	s.err = s.handle.Sync()
	s.ran = true
}

// syncPipeline holds the file descriptors for pipelined fsyncs. No two syncs share one.
type syncPipeline struct {
	idle []vfs.File // of the current file
	busy []*PipelinedSync
}

// BeginSync returns a pipelined fsync of everything appended so far. It returns nil if Options.Syncs of them
// are running. Sync works in that case too.
func (w *WAL) BeginSync() *PipelinedSync {
	if w.dir.failed != nil {
		return nil
	}
	return w.pipeline.begin(w.current, w.writer.frame)
}

// EndSync takes back a sync. One that has not run to its end changes nothing. After an error the log has
// failed, even if another sync has made the same frames durable.
func (w *WAL) EndSync(s *PipelinedSync) error {
	if !w.pipeline.end(s, w.current) || w.dir.failed != nil {
		return w.dir.failed
	}
	if s.err != nil {
		return w.dir.checkSync(s.file.path, s.err)
	}
	if s.ran && s.frame > w.writer.durable {
		w.markDurable(s.frame)
	}
	return nil
}

// Frame returns the number of the last appended frame.
func (w *WAL) Frame() uint64 { return w.writer.frame }

// Durable returns the number of the last durable frame. All earlier frames are durable too.
func (w *WAL) Durable() uint64 { return w.writer.durable }

// open opens the descriptors for pipelined fsyncs of the new current file, before any frame that they cover
// is written. It opens fewer if the process runs out of descriptors.
func (p *syncPipeline) open(fsys vfs.FS, name string, count int) {
	p.closeIdle()
	for range count {
		handle, err := fsys.OpenReadWrite(name)
		if err != nil {
			return
		}
		p.idle = append(p.idle, handle)
	}
}

// begin returns a sync of the frames of f up to frame, or nil if no descriptor is idle.
func (p *syncPipeline) begin(f *file, frame uint64) *PipelinedSync {
	last := len(p.idle) - 1
	if last < 0 {
		return nil
	}
	s := &PipelinedSync{file: f, handle: p.idle[last], frame: frame}
	p.idle, p.busy = p.idle[:last], append(p.busy, s)
	return s
}

// end takes back the descriptor of a sync. It returns false if the pipeline was closed meanwhile.
func (p *syncPipeline) end(s *PipelinedSync, current *file) bool {
	i := slices.Index(p.busy, s)
	if i < 0 {
		return false
	}
	p.busy = slices.Delete(p.busy, i, i+1)
	if s.file == current {
		p.idle = append(p.idle, s.handle)
	} else {
		_ = s.handle.Close() // what matters is synced
	}
	return true
}

func (p *syncPipeline) closeIdle() {
	for _, handle := range p.idle {
		_ = handle.Close() // nothing was written through it
	}
	p.idle = nil
}

// close closes all files for syncs. None may run any more.
func (p *syncPipeline) close() {
	p.closeIdle()
	for _, s := range p.busy {
		_ = s.handle.Close()
	}
	p.busy = nil
}
