package walactor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/chronik-go/chronik/actors/kit"
	"github.com/chronik-go/chronik/storage/wal"
)

// Syncs is how many syncs of the log may be under way at once: the wal.Options of the log should say so. With
// syncs 2 ms longer than usual, 16 clients with one request each got 1.6 times as many answers as with one
// sync at a time, and 64 clients 1.2 times.
const Syncs = 4

// slowSync is the default of Config.SlowSync. On a faster disk a child costs more than it saves, and fewer,
// larger frames are cheaper.
const slowSync = 500 * time.Microsecond

// recentSyncs is how many slow syncs in a row show that the disk is slow.
const recentSyncs = 32

// smallFrame is the frame size up to which an fsync is bound by latency and not by bandwidth.
const smallFrame = 64 << 10

// largeFrame is the size from which a frame takes so long to copy that the disk would idle meanwhile. It is
// written while the frame before it syncs. More than largeSyncs of them would only share the disk's
// bandwidth.
const largeFrame, largeSyncs = 1 << 20, 2

// inflightFrames holds the WAL frames that are written but not yet fsynced and acknowledged, oldest first. If
// fsyncs are slow, children run them while the actor writes the next frame:
//
//	wal      write 1, write 2 ............ write 3, answer 1 .... answer 2 ...
//	sync-1           sync 1 ..............          sync 3 ................
//	sync-2                    sync 2 .............................
//
// A sync covers all frames before it too, so they are always answered in order. If all children are busy, the
// next frame grows until one of them is back.
type inflightFrames struct {
	all     []inflightFrame
	spares  []batch // of frames that were answered
	slow    time.Duration
	recent  [recentSyncs]time.Duration // of the last syncs of small frames, as a ring
	noted   int
	syncers []syncer
	made    int
}

// syncer is a child that syncs.
type syncer struct {
	who   kit.Address
	sync  *wal.PipelinedSync // nil while it has none
	large bool               // sync is that of a large frame
}

type inflightFrame struct {
	batch batch
	frame uint64 // the last one that has to be durable before the batch is answered
}

func newInflightFrames(slow time.Duration) inflightFrames {
	return inflightFrames{slow: cmp.Or(slow, slowSync)}
}

// add takes over what was written, and returns an empty batch.
func (f *inflightFrames) add(b batch, frame uint64) batch {
	f.all = append(f.all, inflightFrame{b, frame})
	last := len(f.spares) - 1
	if last < 0 {
		return batch{}
	}
	b, f.spares = f.spares[last], f.spares[:last]
	return b
}

// ackDurable replies to the appends of the frames up to durable, and reports whether there were any.
func (f *inflightFrames) ackDurable(durable uint64) bool {
	acked := 0
	for ; acked < len(f.all) && f.all[acked].frame <= durable; acked++ {
		b := &f.all[acked].batch
		b.answer()
		b.reset()
		f.spares = append(f.spares, *b)
	}
	rest := copy(f.all, f.all[acked:])
	clear(f.all[rest:])
	f.all = f.all[:rest]
	return acked > 0
}

// refuse answers everything with an error.
func (f *inflightFrames) refuse(err error) {
	for i := range f.all {
		f.all[i].batch.refuseAll(err)
		f.all[i].batch.answer()
	}
	f.all = nil
}

// small reports whether the last written frame has at most smallFrame bytes.
func (f *inflightFrames) small() bool {
	return len(f.all) > 0 && f.all[len(f.all)-1].batch.bytes <= smallFrame
}

// large reports whether the last written frame has at least largeFrame bytes.
func (f *inflightFrames) large() bool {
	return len(f.all) > 0 && f.all[len(f.all)-1].batch.bytes >= largeFrame
}

// largeSyncs returns how many children sync a large frame.
func (f *inflightFrames) largeSyncs() (n int) {
	for _, child := range f.syncers {
		if child.sync != nil && child.large {
			n++
		}
	}
	return n
}

// note remembers how long a sync of a small frame took.
func (f *inflightFrames) note(took time.Duration) {
	f.recent[f.noted%recentSyncs] = took
	f.noted++
}

// isSlow reports whether the disk is slow. A sync also takes long when its thread waits for a CPU, and more
// syncs would only make that worse. So the fastest of the recent ones counts.
func (f *inflightFrames) isSlow() bool {
	return slices.Min(f.recent[:min(max(f.noted, 1), recentSyncs)]) >= f.slow
}

// with returns the index of the child that runs sync, or of an idle child if sync is nil. It returns -1 if
// there is none.
func (f *inflightFrames) with(sync *wal.PipelinedSync) int {
	return slices.IndexFunc(f.syncers, func(s syncer) bool { return s.sync == sync })
}

// pipelineFull reports whether the next frame should grow until an fsync ends: all sync children are busy,
// or a large frame syncs and the next one may not follow it yet.
func (a *walActor) pipelineFull() bool {
	if a.failed != nil || len(a.batch.appends) >= maxMessages {
		return false
	}
	if n := a.inflight.largeSyncs(); n > 0 {
		return n >= largeSyncs || a.batch.bytes < largeFrame
	}
	return len(a.inflight.syncers) == Syncs && a.inflight.with(nil) < 0 && a.batch.bytes < maxFrameBytes/4
}

// startSync hands the fsync of the last frame to a child if pipelining pays, and reports whether it did.
func (a *walActor) startSync(c *kit.Context) bool {
	f := &a.inflight
	i := f.with(nil)
	pays := f.small() && f.isSlow() || f.large()
	if !pays || i < 0 && len(f.syncers) == Syncs { // all sync the file before this one
		return false
	}
	s := a.wal.BeginSync()
	if s == nil {
		return false
	}
	if i < 0 {
		f.made++
		i = len(f.syncers)
		f.syncers = append(f.syncers, syncer{
			who: c.Spawn(fmt.Sprintf("%s-%d", nameSync, f.made), syncSpec(*c.Log())),
		})
	}
	f.syncers[i].sync, f.syncers[i].large = s, f.large()
	f.syncers[i].who.Tell(syncNow{s})
	return true
}

func (a *walActor) onSynced(c *kit.Context, m synced) {
	i := a.inflight.with(m.sync)
	if i < 0 {
		return // Its child has failed since.
	}
	a.inflight.syncers[i].sync = nil
	a.metrics.syncSeconds.Observe(m.took.Seconds())
	if !a.inflight.syncers[i].large {
		a.inflight.note(m.took)
	}
	if err := a.wal.EndSync(m.sync); err != nil {
		a.fail(c, err)
		return
	}
	a.ackDurable(c)
}

// onSyncFailed syncs what a failed child was to make durable.
func (a *walActor) onSyncFailed(c *kit.Context, m kit.ChildFailed) {
	f := &a.inflight
	i := slices.IndexFunc(f.syncers, func(s syncer) bool { return s.who.Equal(m.Who) })
	if i < 0 {
		return
	}
	sync := f.syncers[i].sync
	f.syncers = slices.Delete(f.syncers, i, i+1)
	if sync == nil {
		return
	}
	if err := a.wal.EndSync(sync); err != nil {
		a.fail(c, err)
	}
	a.settle(c)
}

// appendKey identifies a pending Append.
type appendKey struct {
	group   wal.GroupID
	token   uint64
	replyTo kit.Address
}

func (m *Append) appendKey() appendKey { return appendKey{m.Update.Group, m.Token, m.ReplyTo} }

// onStopping answers everything that was written or was to be. If the actor has failed, the messages of that
// turn have been refused.
func (a *walActor) onStopping(failed any) {
	if failed == nil && a.failed == nil && a.wal.Sync() == nil {
		a.inflight.ackDurable(a.wal.Durable())
	}
	refused := map[appendKey]bool{}
	if b, batched := failed.(kit.Batch); batched {
		for _, message := range b.Messages {
			if m, is := message.(Append); is {
				refused[m.appendKey()] = true
			}
		}
	}
	a.batch = a.inflight.add(a.batch, a.wal.Frame())
	for i := range a.inflight.all {
		a.inflight.all[i].batch.take(func(m *Append, _ error) bool { return refused[m.appendKey()] })
	}
	a.inflight.refuse(kit.ErrOutcomeUnknown)
}

const nameSync = "sync"

// syncNow asks a child to run a sync. It is answered with synced.
type syncNow struct{ sync *wal.PipelinedSync }

// synced answers syncNow.
type synced struct {
	sync *wal.PipelinedSync
	took time.Duration
}

// IsReply implements kit.Reply.
func (synced) IsReply() {}

func syncSpec(log zerolog.Logger) kit.Spec {
	return kit.Spec{Log: &log, Hang: hangPolicy, New: func() kit.Actor {
		stall, last := newStallWatch(log), synced{}
		return kit.Func(func(c *kit.Context) {
			switch m := c.Message().(type) {
			case syncNow:
				if m.sync != last.sync {
					begun := c.Now()
					stall.begin()
					m.sync.Run()
					stall.end()
					last = synced{m.sync, c.Now().Sub(begun)}
				}
				c.Parent().Tell(last)
			case kit.Stopped:
				stall.stop()
			}
		})
	}}
}
