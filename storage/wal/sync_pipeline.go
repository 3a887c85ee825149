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

// syncPipeline holds the file descriptors for pipelined fsyncs.
type syncPipeline struct {
	idle []vfs.File // of the current file
	busy []*PipelinedSync
}

// BeginSync returns a pipelined fsync of everything appended so far. It returns nil if Options.Syncs of them
// are running. Sync works in that case too.
func (w *WAL) BeginSync() *PipelinedSync {
	last := len(w.syncPipeline.idle) - 1
	if last < 0 || w.dir.failed != nil {
		return nil
	}
	s := &PipelinedSync{file: w.current, handle: w.syncPipeline.idle[last], frame: w.frame}
	w.syncPipeline.idle = w.syncPipeline.idle[:last]
	w.syncPipeline.busy = append(w.syncPipeline.busy, s)
	return s
}

// EndSync takes back a sync. One that has not run to its end changes nothing. After an error the log has
// failed, even if another sync has made the same frames durable.
func (w *WAL) EndSync(s *PipelinedSync) error {
	i := slices.Index(w.syncPipeline.busy, s)
	if i < 0 {
		return w.dir.failed // closed
	}
	w.syncPipeline.busy = slices.Delete(w.syncPipeline.busy, i, i+1)
	if s.file == w.current {
		w.syncPipeline.idle = append(w.syncPipeline.idle, s.handle)
	} else {
		_ = s.handle.Close() // what matters is synced
	}
	if w.dir.failed != nil {
		return w.dir.failed
	}
	if s.err != nil {
		return w.dir.checkSync(s.file.path, s.err)
	}
	if s.ran && s.frame > w.durable {
		w.durable = s.frame
		w.publishDurable()
	}
	return nil
}

// Frame returns the number of the last appended frame.
func (w *WAL) Frame() uint64 { return w.frame }

// Durable returns the number of the last durable frame. All earlier frames are durable too.
func (w *WAL) Durable() uint64 { return w.durable }

// openPipeline opens the descriptors for pipelined fsyncs of the new current file, before any frame that they
// cover is written. It opens fewer if the process runs out of descriptors.
func (w *WAL) openPipeline() {
	w.closeIdle()
	for range w.options.Syncs {
		handle, err := w.dir.fsys.OpenReadWrite(w.current.path)
		if err != nil {
			return
		}
		w.syncPipeline.idle = append(w.syncPipeline.idle, handle)
	}
}

func (w *WAL) closeIdle() {
	for _, handle := range w.syncPipeline.idle {
		_ = handle.Close() // nothing was written through it
	}
	w.syncPipeline.idle = nil
}

// closePipeline closes all files for syncs. None may run any more.
func (w *WAL) closePipeline() {
	w.closeIdle()
	for _, s := range w.syncPipeline.busy {
		_ = s.handle.Close()
	}
	w.syncPipeline.busy = nil
}
